// Copies examples/java-raft into this project, as the example's README tells a user to.
import java.nio.file.Files

def example = new File(checkout, 'examples/java-raft').toPath()
def copy = basedir.toPath()
new File(basedir, 'src').deleteDir()
Files.walk(example.resolve('src')).withCloseable { files ->
    files.forEach { Files.copy(it, copy.resolve(example.relativize(it))) }
}

def pom = Files.readString(example.resolve('standalone-pom.xml'))
// An earlier version would be downloaded, and the test would pass without using this build.
assert pom.contains("<rafthttp.version>$version</rafthttp.version>")
Files.writeString(copy.resolve('pom.xml'), pom)
return true
