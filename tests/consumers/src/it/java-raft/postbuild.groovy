// A build that finds no tests would succeed too.
assert new File(basedir, 'target/surefire-reports/dev.rafthttp.examples.raft.RaftNodeTest.txt').exists()
assert new File(basedir, 'target/failsafe-reports/dev.rafthttp.examples.raft.NemesisIT.txt').exists()
return true
