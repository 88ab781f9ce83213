using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Source;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Jdbc.Tests.Support;

/// <summary>A source task without a worker. It reads the table <c>t</c> unless <c>tables</c> is set.</summary>
internal sealed class TestSource : IAsyncDisposable
{
    private readonly JdbcSourceTask _task = new();

    public List<SourceRecord> Records { get; } = [];

    public RecordingLogger Log { get; } = new();

    /// <summary>The warning in the task's status, or null.</summary>
    public string? Warning { get; private set; }

    public static Task<TestSource> StartAsync(TestDatabase database, params string[] settings) => ResumeAsync(database, null, settings);

    public static Task<TestSource> ResumeAsync(TestDatabase database, IReadOnlyDictionary<string, object?>? offset, params string[] settings)
    {
        string[] defaults = ["connection.attempts=1", "mode=bulk", "topic.prefix=p", "poll.interval.ms=10", $"tables={database.Name}.t"];
        return ResumeAsync(database.Config([.. defaults, .. settings]), offset);
    }

    public static async Task<TestSource> ResumeAsync(Dictionary<string, string> config, IReadOnlyDictionary<string, object?>? offset)
    {
        var source = new TestSource();
        var context = new SourceTaskContext
        {
            ConnectorName = "source",
            TaskNumber = 0,
            Offsets = new OneOffset(offset),
            Time = TimeProvider.System,
            Logger = source.Log,
            RegistersSchemas = config.ContainsKey("value.converter.schema.registry.url"),
            Warns = warning => source.Warning = warning,
        };
        await source._task.StartAsync(context, config, CancellationToken.None);
        return source;
    }

    public async Task PollAsync() => Records.AddRange(await _task.PollAsync(TestContext.Current.CancellationToken));

    public async Task PauseAsync() => await _task.PauseAsync(TestContext.Current.CancellationToken);

    /// <summary>Polls, retrying as a worker does, until at least this many rows were read in total.</summary>
    public async Task<List<Struct>> ReadAsync(int count)
    {
        var lastError = "";
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (Records.Count < count)
        {
            Assert.False(timeout.IsCancellationRequested, $"Read {Records.Count} of {count} rows. {lastError}");
            try
            {
                await PollAsync();
            }
            catch (RetriableException error)
            {
                lastError = error.Message;
            }
        }

        return [.. Records.Select(record => (Struct)record.Value!)];
    }

    public async Task<string> ReadColumnAsync(string column, int count) => string.Join(',', (await ReadAsync(count)).Select(row => row.Get(column)));

    public async ValueTask DisposeAsync() => await _task.StopAsync();

    private sealed class OneOffset(IReadOnlyDictionary<string, object?>? offset) : IOffsetReader
    {
        public Task<IReadOnlyList<IReadOnlyDictionary<string, object?>?>> ReadAsync(
            IReadOnlyList<IReadOnlyDictionary<string, object?>> partitions,
            CancellationToken cancellationToken
        ) => Task.FromResult<IReadOnlyList<IReadOnlyDictionary<string, object?>?>>([.. partitions.Select(_ => offset)]);
    }
}
