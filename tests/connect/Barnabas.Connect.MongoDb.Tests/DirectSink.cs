using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Sink;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.MongoDb.Tests;

/// <summary>The sink's writer without a worker, so that a test controls each attempt.</summary>
internal sealed class DirectSink : IDisposable
{
    private readonly SinkConfig _config;
    private readonly MongoConnection _connection;

    public DirectSink(Dictionary<string, string> settings)
    {
        var context = new SinkTaskContext
        {
            ConnectorName = "test",
            TaskNumber = 0,
            Errants = null,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        _config = new SinkConfig(settings, context.Time);
        _connection = new MongoConnection(_config.Connection, context.Time, context.Logger);
        Writer = new BulkWriter(_connection, context);
    }

    public BulkWriter Writer { get; }

    public List<PendingWrite> Prepare(params string[] values)
    {
        var writes = new List<PendingWrite>();
        var topic = _config.ForTopic("t");
        foreach (var (offset, value) in values.Index())
            topic.AddWrites(
                new SinkRecord
                {
                    Topic = "t",
                    OriginalTopic = "t",
                    OriginalPartition = 0,
                    Offset = offset,
                    Value = value,
                    Fingerprint = System.IO.Hashing.XxHash3.HashToUInt64(System.Text.Encoding.UTF8.GetBytes(value)),
                },
                writes
            );
        return writes;
    }

    public Task WriteAsync(params string[] values) => Writer.WriteAsync(Prepare(values), default);

    public void Dispose() => _connection.Dispose();
}
