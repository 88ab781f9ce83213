using System.Text;
using Barnabas.Connect.Errors;
using Barnabas.Connect.File;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Runs a file source task without a worker. Captures its records and warnings, and restarts it from the last record's offset.</summary>
internal sealed class FileSource : IOffsetReader, ILogger, IAsyncDisposable
{
    private FileStreamSourceTask? _task;

    /// <summary>The test's temporary directory.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("barnabas-file-").FullName;

    public string Log => PathOf("app.log");

    /// <summary>The offset that a restart resumes from, or null before the first record.</summary>
    public IReadOnlyDictionary<string, object?>? Offset { get; set; }

    /// <summary>The logged warnings and the messages of retriable poll errors.</summary>
    public List<string> Warnings { get; } = [];

    public string Encoding { get; init; } = "UTF-8";

    public List<SourceRecord> Records { get; } = [];

    public string PathOf(string name) => Path.Combine(Folder, name);

    public void Write(string name, string text) => System.IO.File.WriteAllText(PathOf(name), text);

    public void Append(string name, string text) => System.IO.File.AppendAllText(PathOf(name), text);

    public void Rename(string from, string to) => System.IO.File.Move(PathOf(from), PathOf(to), overwrite: true);

    /// <summary>Reads lines until the given count is reached or several consecutive polls are empty.</summary>
    public async Task<string[]> ReadAsync(int until = int.MaxValue)
    {
        var lines = new List<string>();
        for (var empty = 0; empty < 4 && lines.Count < until; )
        {
            var records = await PollAsync(TestContext.Current.CancellationToken);
            empty = records.Count == 0 ? empty + 1 : 0;
            Records.AddRange(records);
            if (records.Count > 0)
                Offset = records[^1].SourceOffset?.ToDictionary();
            lines.AddRange(records.Select(record => record.Defect ?? (string)record.Value!));
        }

        return [.. lines];
    }

    public async Task StopAsync()
    {
        if (_task is not null)
            await _task.StopAsync();
        _task = null;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(Folder, recursive: true);
    }

    public Task<IReadOnlyList<IReadOnlyDictionary<string, object?>?>> ReadAsync(
        IReadOnlyList<IReadOnlyDictionary<string, object?>> partitions,
        CancellationToken cancellationToken
    ) => Task.FromResult<IReadOnlyList<IReadOnlyDictionary<string, object?>?>>([Offset]);

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning)
            Warnings.Add(formatter(state, exception));
    }

    /// <summary>Polls once, starting the task first if it is not running.</summary>
    public async Task<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_task is null)
            {
                _task = new FileStreamSourceTask();
                var context = new SourceTaskContext
                {
                    ConnectorName = "c",
                    TaskNumber = 0,
                    Offsets = this,
                    Time = new InstantTime(),
                    Logger = this,
                };
                await _task.StartAsync(
                    context,
                    new Dictionary<string, string>
                    {
                        ["file"] = Log,
                        ["topic"] = "t",
                        ["batch.size"] = "3",
                        ["file.encoding"] = Encoding,
                    },
                    cancellationToken
                );
            }

            return await _task.PollAsync(cancellationToken);
        }
        catch (RetriableException error)
        {
            if (!Warnings.Contains(error.Message))
                Warnings.Add(error.Message);
            return [];
        }
    }
}
