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

  <artifactId>rafthttp-bom</artifactId>
  <packaging>pom</packaging>
  <name>rafthttp BOM</name>
  <description>Bill of materials for the rafthttp libraries. Does not manage third-party dependencies.</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-core</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-metrics</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-zstd</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-microraft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-microraft-store</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-dashboard</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-safety</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-junit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-session-protocol</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.rafthttp</groupId>
        <artifactId>rafthttp-sidecar-client</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <plugin>
        <!-- Publish without the parent, so that importing the BOM does not pin Jetty, protobuf or other
             dependencies. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>flatten-maven-plugin</artifactId>
        <configuration>
          <updatePomFile>true</updatePomFile>
          <pomElements>
            <dependencyManagement>interpolate</dependencyManagement>
            <dependencies>remove</dependencies>
            <profiles>remove</profiles>
          </pomElements>
        </configuration>
        <executions>
          <execution>
            <id>flatten</id>
            <phase>package</phase>
            <goals>
              <goal>flatten</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
