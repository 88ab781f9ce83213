using Barnabas.Connect.Data;
using Barnabas.Connect.MongoDb.Sink;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class NumericTimeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Microseconds_become_a_date_only_on_request(bool converts)
    {
        var micros = SchemaBuilder.OfType(SchemaType.Int64).Named("io.debezium.time.MicroTimestamp").Build();
        var value = new Struct(SchemaBuilder.Struct().Field("at", micros).Build()).Put("at", 5_999L);
        var record = new SinkRecord
        {
            Topic = "t",
            OriginalTopic = "t",
            OriginalPartition = 0,
            Offset = 0,
            ValueSchema = value.Schema,
            Value = value,
        };
        Assert.Equal<BsonValue>(converts ? new BsonDateTime(5) : new BsonInt64(5_999), new SinkDocument(record, convertsTimes: converts).Value!["at"]);
    }
}
