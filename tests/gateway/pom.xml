<!-- Hadoop's client of S3 and its file system shell; clients_test.py installs them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dogfs</groupId>
  <artifactId>dogfs-gateway-clients</artifactId>
  <version>1</version>
  <properties>
    <hadoop>3.4.2</hadoop>
    <sdk>2.29.52</sdk> <!-- the one that this Hadoop names -->
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.hadoop</groupId>
      <artifactId>hadoop-client-runtime</artifactId>
      <version>${hadoop}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.hadoop</groupId>
      <artifactId>hadoop-aws</artifactId>
      <version>${hadoop}</version>
      <exclusions>
        <!-- The SDK for every service of AWS is huge; what s3a uses of it follows. -->
        <exclusion>
          <groupId>software.amazon.awssdk</groupId>
          <artifactId>bundle</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>s3-transfer-manager</artifactId>
      <version>${sdk}</version>
    </dependency>
    <dependency> <!-- s3a expects it of Hadoop, whose client has it under another name -->
      <groupId>org.apache.commons</groupId>
      <artifactId>commons-lang3</artifactId>
      <version>3.17.0</version>
    </dependency>
  </dependencies>
</project>
