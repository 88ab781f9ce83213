using Barnabas.Fms.Demo;
using Barnabas.Fms.Machinery;
using Barnabas.Fms.Storing;

namespace Barnabas.Fms.Tests;

public sealed class SinkTargetTests
{
    [Theory]
    [InlineData("mongodb://localhost", "fms", "mongodb://localhost/fms")]
    [InlineData("mongodb://app:secret@a:1,[::1]:2/plant?replicaSet=rs0", "plant", "mongodb://a:1,[::1]:2/plant")]
    [InlineData("mongodb://root:secret@db/admin", "fms", "mongodb://db/fms")]
    [InlineData("mongodb+srv://app:s%40cret@db.example?appName=@app@&tlsCertificateKeyFilePassword=secret", "fms", "mongodb+srv://db.example/fms")]
    public void MongoDb_selects_the_database_and_omits_secrets_from_the_address(string uri, string database, string address)
    {
        var target = SinkTarget.MongoDb(uri);
        Assert.Equal((uri, database, address), (target.Settings["connection.uri"], target.Settings["database"], target.Address));
    }

    [Theory]
    [InlineData("s3://lake", "topics")]
    [InlineData("s3://lake/", "topics")]
    [InlineData("s3a://lake/Plant 1/fms/", "Plant 1/fms/topics")]
    public void S3_splits_the_bucket_from_the_prefix(string url, string topicsDirectory)
    {
        var settings = SinkTarget.S3(url, null, "eu-west-1").Settings;
        Assert.Equal(("lake", topicsDirectory, "eu-west-1"), (settings["s3.bucket.name"], settings["topics.dir"], settings["s3.region"]));
        Assert.Null(settings["store.url"]);
    }

    [Fact]
    public void Malformed_addresses_are_rejected_without_being_quoted()
    {
        Func<SinkTarget>[] malformed =
        [
            () => SinkTarget.MongoDb("app:secret@localhost"),
            () => SinkTarget.MongoDb("mongodb://app:secret"),
            () => SinkTarget.MongoDb("mongodb://app:p@secret@localhost"),
            () => SinkTarget.MongoDb("mongodb://app:12/secret@localhost"),
            () => SinkTarget.MongoDb("mongodb://app:12?secret@localhost"),
            () => SinkTarget.Hdfs("secret:8020/fms", null),
            () => SinkTarget.Hdfs("hdfs:///secret", null),
            () => SinkTarget.Hdfs("hdfs://app:secret@namenode/fms", null),
            () => SinkTarget.Hdfs("webhdfs://secret:9870/fms", 9871),
            () => SinkTarget.S3("secret/fms", null, "us-east-1"),
            () => SinkTarget.S3("s3://key:secret@lake", null, "us-east-1"),
            () => SinkTarget.S3("s3://lake", "secret:9000", "us-east-1"),
            () => SinkTarget.S3("s3://lake", "http://key:secret@localhost:9000", "us-east-1"),
            () => SinkTarget.S3("s3://lake", null, "secret/1"),
        ];
        Assert.All(malformed, parse => Assert.DoesNotContain("secret", Assert.Throws<FormatException>(parse).Message, StringComparison.Ordinal));
    }

    [Fact]
    public void The_consumer_group_depends_on_the_destination_but_not_on_the_password()
    {
        Assert.Equal(SinkTarget.MongoDb("mongodb://app:old@db").GroupId, SinkTarget.MongoDb("mongodb://app:new@db/fms").GroupId);
        Assert.NotEqual(SinkTarget.MongoDb("mongodb://db/a").GroupId, SinkTarget.MongoDb("mongodb://db/b").GroupId);
    }

    [Theory]
    [InlineData("jdbc:postgresql://db:5432/fms?user=app&password=secret")]
    [InlineData("jdbc:postgresql://app:secret@db:5432/fms")]
    public void The_database_address_omits_the_password(string url) => Assert.Equal("jdbc:postgresql://db:5432/fms", new SensorStore(url, null, null).Address);

    [Theory]
    [InlineData(0, "Failed to list s3://lake/topics: Access Denied", false, true)]
    [InlineData(0, "Access to the path '/lake/topics' is denied.", false, true)]
    [InlineData(0, "Cannot store the record", true, true)]
    [InlineData(0, "the task's PutAsync call to return", false, false)]
    [InlineData(5, "Failed to list s3://lake/topics: Connection refused", false, false)]
    public void A_sink_target_is_marked_unusable_only_if_it_fails_before_storing_any_record(long stored, string text, bool hasFailed, bool isUnusable) =>
        Assert.Equal(isUnusable, new SinkProgress(SinkTarget.Local("/lake", false), stored, 1, new ConnectorProblem(text, hasFailed)).IsUnusable);

    [Fact]
    public void A_Parquet_directory_serves_one_demo_at_a_time_and_is_removed_if_unused()
    {
        using var scratch = new DataFolder();
        var path = Path.Combine(scratch.Path, "parquet");
        using (var directory = ParquetDirectory.Open(null, scratch.Path, TextWriter.Null))
        {
            Assert.Equal(path, directory!.Target.Address);
            var error = Assert.Throws<FmsException>(() => ParquetDirectory.Open(path, null, TextWriter.Null));
            Assert.Matches("^Cannot write Parquet files to .* used by another process", error.Message);
        }

        Assert.False(Directory.Exists(path));
    }
}
