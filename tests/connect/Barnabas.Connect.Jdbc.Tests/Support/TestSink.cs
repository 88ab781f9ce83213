using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Jdbc.Tests.Support;

/// <summary>A sink task without a worker. It writes the topic <c>t</c> and collects the rejected records.</summary>
internal sealed class TestSink : IErrantRecordReporter, IAsyncDisposable
{
    private readonly JdbcSinkTask _task = new();
    private long _offset;

    public List<(long Offset, string Reason)> Rejected { get; } = [];

    public static Task<TestSink> StartAsync(TestDatabase database, params string[] settings) => StartAsync(database.Config(), settings);

    public static async Task<TestSink> StartAsync(Dictionary<string, string> login, params string[] settings)
    {
        var config = new Dictionary<string, string>(login) { ["connection.attempts"] = "1" };
        foreach (var setting in settings.Select(setting => setting.Split('=', 2)))
            config[setting[0]] = setting[1];
        var sink = new TestSink();
        var errants = settings.Contains("errors.tolerance=none") ? null : sink;
        var context = new SinkTaskContext
        {
            ConnectorName = "sink",
            TaskNumber = 0,
            Errants = errants,
            Time = TimeProvider.System,
            Logger = NullLogger.Instance,
        };
        await sink._task.StartAsync(context, config, CancellationToken.None);
        return sink;
    }

    public static Struct Row(params (string Name, Schema Schema, object? Value)[] fields) => Row(SchemaBuilder.Struct(), fields);

    /// <summary>Returns a row with the schema name of a change event.</summary>
    public static Struct CapturedRow(params (string Name, Schema Schema, object? Value)[] fields) =>
        Row(SchemaBuilder.Struct().Named("shop.public.t.Value"), fields);

    private static Struct Row(SchemaBuilder builder, (string Name, Schema Schema, object? Value)[] fields)
    {
        foreach (var (name, schema, _) in fields)
            builder.Field(name, schema);
        var row = new Struct(builder.Build());
        foreach (var (name, _, value) in fields)
            row.Put(name, value);
        return row;
    }

    public SinkRecord Record(Struct? value, Schema? keySchema = null, object? key = null) =>
        new()
        {
            Topic = "t",
            OriginalTopic = "t",
            Partition = 0,
            OriginalPartition = 0,
            Offset = _offset++,
            TimestampType = TimestampType.CreateTime,
            Timestamp = 0,
            KeySchema = keySchema,
            Key = key,
            ValueSchema = value?.Schema,
            Value = value,
            Headers = ConnectHeaders.Empty,
        };

    public Task PutAsync(params IEnumerable<Struct> rows) => PutRecordsAsync([.. rows.Select(row => Record(row))]);

    public Task PutRecordsAsync(params IReadOnlyList<SinkRecord> records) => _task.PutAsync(records, TestContext.Current.CancellationToken);

    public Task ReportAsync(SinkRecord record, Exception error)
    {
        Rejected.Add((record.Offset, error.Message));
        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _task.StopAsync();
}
