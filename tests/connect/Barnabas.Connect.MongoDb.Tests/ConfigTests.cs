using Barnabas.Connect.MongoDb.Sink;
using Barnabas.Connect.MongoDb.Source;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>Validation, which never connects to a server.</summary>
public sealed class ConfigTests
{
    [Theory]
    [InlineData("database=", "database")]
    [InlineData("csfle.enabled=true", "csfle.enabled")]
    [InlineData("document.id.strategy=com.example.Custom", "document.id.strategy")]
    [InlineData(Cdc + "qlik.rdbms.RdbmsHandler", "change.data.capture.handler")]
    [InlineData("delete.on.null.values=true", "delete.on.null.values")]
    [InlineData(Ids + "PartialValueStrategy", "document.id.strategy.partial.value.projection.type")]
    [InlineData("timeseries.metafield=m", "timeseries.metafield")]
    [InlineData("timeseries.timefield=t|timeseries.timefield.auto.convert.date.format=yyyy[MM]", "timeseries.timefield.auto.convert.date.format")]
    [InlineData("topic.override.t.max.batch.size=x", "topic.override.t.max.batch.size")]
    [InlineData("topic.override.t.connection.uri=mongodb://u:hunter2@h", "topic.override.t.connection.uri")]
    [InlineData("connection.uri=mongodb://u:hunter2@x@h:port", "connection.uri")]
    [InlineData("connection.uri=mongodb://u:hunter2@h/?authMechanism=GSSAPI", "connection.uri")]
    [InlineData("connection.uri=mongodb://h/?authMechanism=MONGODB-AWS", "connection.uri")]
    [InlineData("connection.ssl.truststore=ca.jks", "connection.uri")]
    public void Sink_validation_names_the_invalid_key_and_no_password(string settings, string key)
    {
        var error = Assert.Single(new MongoSinkConnector().ValidateTogether(Settings("database=d|topics=t", settings)));
        Assert.Equal(key, error.Key);
        Assert.DoesNotContain("hunter2", error.Value);
    }

    [Theory]
    [InlineData("database=d|topics.regex=.*|max.num.retries=3|confluent.license=x")]
    [InlineData("topics=a.b|topic.override.a.b.database=d")]
    [InlineData("database=d|topics=t|connection.uri=mongodb://h/?ssl=true&sslInvalidHostNameAllowed=true&w=majority&uuidRepresentation=standard")]
    public void Sink_validation_accepts_existing_configurations(string settings) => Assert.Empty(new MongoSinkConnector().ValidateTogether(Settings(settings)));

    [Theory]
    [InlineData("pipeline={}")]
    [InlineData("pipeline=[{$out: 'x'}]")]
    [InlineData("collection=c")]
    [InlineData("connection.uri=mongodb://h/?readConcernLevel=local")]
    [InlineData("collation={unknown: 1}")]
    [InlineData("topic.mapper=com.example.Custom")]
    [InlineData("topic.namespace.map={'/.*': '{unknown}'}")]
    [InlineData("copy.existing.namespace.regex=(")]
    [InlineData("output.schema.value={type: 'record', name: 'a', fields: [{name: 'f', type: ['int', 'string']}]}")]
    [InlineData("startup.mode.timestamp.start.at.operation.time=yesterday|startup.mode=timestamp")]
    public void Source_validation_names_the_invalid_key(string settings) =>
        Assert.Equal(settings.Split('=')[0], Assert.Single(new MongoSourceConnector().ValidateTogether(Settings(settings))).Key);

    [Theory]
    [InlineData("30")]
    [InlineData("1970-01-01T00:00:30Z")]
    [InlineData("{\"$timestamp\": {\"t\": 30, \"i\": 0}}")]
    public void The_startup_timestamp_is_parsed_in_all_three_formats(string text) =>
        Assert.Equal(new BsonTimestamp(30, 0), new SourceConfig(Settings($"startup.mode=timestamp|{SourceKeys.StartTime}={text}")).StartTime);

    [Theory]
    [InlineData("connection.uri=mongodb://u:hunter2@b:2,a:1/admin?replicaSet=rs|database=d|collection=c", "mongodb://a:1,b:2/d.c")]
    [InlineData("connection.uri=mongodb://u:hunter2@a", "mongodb://a/")]
    [InlineData("database=d|offset.partition.name=stable", "stable")]
    public void The_source_partition_contains_no_credentials(string settings, string expected) =>
        Assert.Equal(expected, new SourceConfig(Settings(settings)).PartitionName);

    [Theory]
    [InlineData("value.converter=org.apache.kafka.connect.json.JsonConverter", "quotes again")]
    [InlineData("publish.full.document.only.tombstone.on.delete=true|change.stream.document.key.as.key=false", "tombstones will not delete")]
    public void The_source_warns_about_known_mistakes(string settings, string expected) =>
        Assert.Contains(expected, Assert.Single(new SourceConfig(Settings(settings)).Warnings()));
}
