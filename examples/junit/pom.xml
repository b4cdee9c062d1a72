<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.rafthttp</groupId>
    <artifactId>rafthttp-parent</artifactId>
    <version>0.4.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>rafthttp-junit-examples</artifactId>
  <name>rafthttp JUnit examples</name>
  <description>Example JUnit tests for etcd and MicroRaft clusters. Not published.</description>

  <properties>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.install.skip>true</maven.install.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.rafthttp</groupId>
      <artifactId>rafthttp-junit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <!-- The program under test. -->
      <groupId>dev.rafthttp</groupId>
      <artifactId>rafthttp-kvstore</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dev.rafthttp</groupId>
      <artifactId>rafthttp-testkit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
