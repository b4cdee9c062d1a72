// A build that finds no tests would succeed too.
assert new File(basedir, 'target/surefire-reports/dev.rafthttp.examples.raft.RaftNodeTest.txt').exists()
return true
