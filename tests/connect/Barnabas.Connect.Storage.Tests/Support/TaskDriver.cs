using System.Diagnostics.Metrics;
using System.Text;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Tests.Support;

internal sealed class ManualClock : TimeProvider
{
    public DateTimeOffset Now { get; set; } = new(2024, 4, 22, 5, 25, 0, TimeSpan.Zero);

    public override DateTimeOffset GetUtcNow() => Now;
}

/// <summary>Plays the worker for one task that consumes one partition of the topic <c>t</c>.</summary>
internal sealed class TaskDriver : IErrantRecordReporter, ILogger
{
    private readonly TopicPartition _partition;
    private readonly SinkTaskContext _context;

    private TaskDriver(SinkFlavor flavor, IFileStore? store, int partition, ManualClock clock, bool isTolerant, string name, Meter? meter, TaskMemory memory)
    {
        (_partition, Clock, Sink) = (new TopicPartition("t", partition), clock, new StorageSinkTask(flavor, store));
        _context = new()
        {
            ConnectorName = name,
            TaskNumber = 0,
            Errants = isTolerant ? this : null,
            TopicIdOf = _ => TopicId,
            LagOf = _ => Lag,
            PositionOf = _ => Position,
            WaitsFor = reason => WaitsFor = reason,
            Warns = warning => StatusWarning = warning,
            Time = clock,
            Logger = this,
            Metrics = meter,
            Memory = memory,
            Assignment = [_partition],
        };
    }

    /// <summary>The commit directory of partition 0 for the default connector name and topic ID.</summary>
    public static string CommitDirectory => $"topics/_barnabas/commits/test/t/0-{new Uuid(1, 1)}";

    public StorageSinkTask Sink { get; }

    public ManualClock Clock { get; }

    /// <summary>The offset of the next record.</summary>
    public long Position { get; set; }

    public Uuid TopicId { get; set; } = new(1, 1);

    public long? Lag { get; set; }

    public string? WaitsFor { get; private set; }

    public string? StatusWarning { get; private set; }

    public List<string> DeadLetters { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>A configuration for JSON files, with overrides of the form <c>key=value</c>.</summary>
    public static Dictionary<string, string> Config(params IEnumerable<string> settings)
    {
        var config = new Dictionary<string, string>
        {
            ["store.url"] = "file:///unused",
            ["format.class"] = "JsonFormat",
            ["flush.size"] = "1000000",
        };
        foreach (var parts in settings.Select(setting => setting.Split('=', 2)))
            config[parts[0]] = parts[1];
        return config;
    }

    public static async Task<TaskDriver> StartAsync(
        IFileStore? store,
        string[] settings,
        SinkFlavor flavor = SinkFlavor.S3,
        int partition = 0,
        ManualClock? clock = null,
        bool isTolerant = false,
        Meter? meter = null,
        TaskMemory? memory = null
    )
    {
        var name = Config(settings).GetValueOrDefault("name", "test");
        var driver = new TaskDriver(flavor, store, partition, clock ?? new ManualClock(), isTolerant, name, meter, memory ?? TaskMemory.Unlimited);
        await driver.Sink.StartAsync(driver._context, Config(settings), default);
        await driver.Sink.OpenAsync([driver._partition], default);
        return driver;
    }

    public static object? Json(string? text) =>
        JsonConverter.WithoutSchemas().ToConnectData("t", ConnectHeaders.Empty, text is null ? null : Encoding.UTF8.GetBytes(text)).Value;

    public SinkRecord Record(long offset, object? value) =>
        new()
        {
            Topic = "t",
            OriginalTopic = "t",
            Partition = _partition.Partition,
            OriginalPartition = _partition.Partition,
            Offset = offset,
            Timestamp = offset,
            Fingerprint = Crc32C.Compute(Encoding.UTF8.GetBytes($"{value}")),
            Value = value,
            ValueSchema = (value as Struct)?.Schema,
        };

    public Task PutJsonAsync(params string?[] values) => PutValuesAsync(values.Select(Json));

    public Task PutValuesAsync(IEnumerable<object?> values) => PutAsync([.. values.Select((value, index) => Record(Position + index, value))]);

    /// <summary>Puts records and applies the task's seek.</summary>
    public async Task PutAsync(params SinkRecord[] records)
    {
        try
        {
            await Sink.PutAsync(records, default);
            if (records.Length > 0)
                Position = records[^1].Offset + 1;
        }
        finally
        {
            foreach (var (_, offset) in _context.TakeSeeks())
                Position = offset;
        }
    }

    /// <summary>Puts up to five records of a topic whose values are their offsets. Returns false if the put must be retried.</summary>
    public async Task<bool> TryPollAsync(int endOffset)
    {
        try
        {
            await PutValuesAsync(Enumerable.Range((int)Position, Math.Min(5, endOffset - (int)Position)).Select(offset => Json($$"""{"n":{{offset}}}""")));
            return true;
        }
        catch (RetriableException)
        {
            return false;
        }
    }

    public async Task<long> PreCommitAsync(bool isFinal = false)
    {
        _context.IsFinalPreCommit = isFinal;
        return (await Sink.PreCommitAsync(new Dictionary<TopicPartition, long> { [_partition] = Position }, default))[_partition];
    }

    public async Task CloseAsync()
    {
        await Sink.CloseAsync([_partition]);
        await Sink.StopAsync();
    }

    public Task ReportAsync(SinkRecord record, Exception error)
    {
        DeadLetters.Add(error.Message);
        return Task.CompletedTask;
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            Warnings.Add(formatter(state, exception));
    }
}
