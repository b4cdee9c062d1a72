package dev.rafthttp.microraft.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Inspects and damages a store's files. */
final class Directories {
    private Directories() {}

    /** Returns the files whose name matches, in the order of their names. RocksDB numbers its files. */
    static List<Path> files(Path directory, String regex) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> file.getFileName().toString().matches(regex))
                    .sorted()
                    .toList();
        }
    }

    static Path last(Path directory, String regex) throws IOException {
        List<Path> files = files(directory, regex);
        return files.get(files.size() - 1);
    }

    static Map<Path, Integer> hashes(Path directory) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        for (Path file : files(directory, ".*")) {
            hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
        }
        return hashes;
    }

    /** The source may be in another file system, and the target must not exist. */
    static Path copy(Path source, Path target) throws IOException {
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file).toString()));
            }
        }
        return target;
    }

    static void cut(Path file, long length) throws IOException {
        try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
            opened.setLength(length);
        }
    }

    static void overwrite(Path file, long position, byte[] bytes) throws IOException {
        try (RandomAccessFile opened = new RandomAccessFile(file.toFile(), "rw")) {
            opened.seek(position);
            opened.write(bytes);
        }
    }
}
