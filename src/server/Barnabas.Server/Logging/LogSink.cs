using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Barnabas.Server.Logging;

/// <summary>
/// Writes log lines to a file and the console on a background task, so that callers never block on disk I/O. As in Kafka, the file rolls hourly and rolled
/// files have the hour as a suffix. If the queue is full, lines are dropped and counted.
/// </summary>
internal sealed class LogSink : IAsyncDisposable
{
    private const int MaxQueuedLines = 16 * 1024;

    private readonly Channel<(LogLevel Level, string Text)> _lines = Channel.CreateBounded<(LogLevel, string)>(
        new BoundedChannelOptions(MaxQueuedLines) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait }
    );
    private readonly LogConsole? _console;
    private readonly string? _path;
    private readonly TimeProvider _time;
    private readonly Task _writer;
    private FileStream? _file;
    private string _hour = "";
    private long _dropped;
    private bool _hasWarned;

    public LogSink(LogConsole? console, string? path, TimeProvider time)
    {
        _console = console;
        _path = path;
        _time = time;
        _writer = Task.Run(WriteAsync);
    }

    public void Write(LogLevel level, string line)
    {
        if (!_lines.Writer.TryWrite((level, line)))
            Interlocked.Increment(ref _dropped);
    }

    public async ValueTask DisposeAsync()
    {
        _lines.Writer.TryComplete();
        _console?.BeginExit();
        await _writer;
        _file?.Dispose();
    }

    private async Task WriteAsync()
    {
        var batch = new StringBuilder();
        while (await _lines.Reader.WaitToReadAsync())
        {
            while (batch.Length < 64 * 1024 && _lines.Reader.TryRead(out var line))
                Add(batch, line.Level, line.Text);
            if (Interlocked.Exchange(ref _dropped, 0) is var dropped and > 0)
                Add(
                    batch,
                    LogLevel.Warning,
                    string.Create(CultureInfo.InvariantCulture, $"({dropped} lines were dropped: the log could not be written fast enough)")
                );
            var bytes = Encoding.UTF8.GetBytes(batch.ToString());
            batch.Clear();
            _console?.Flush();
            WriteToFile(bytes);
        }
    }

    private void Add(StringBuilder batch, LogLevel level, string line)
    {
        batch.Append(line).Append('\n');
        _console?.Write(level, line);
    }

    private void WriteToFile(byte[] bytes)
    {
        if (_path is null)
            return;
        try
        {
            var hour = _time.GetLocalNow().ToString("yyyy-MM-dd-HH", CultureInfo.InvariantCulture);
            if (_file is null || hour != _hour)
                Roll(hour);

            // FileStream keeps its own position, which is past the end after logrotate has truncated the file.
            if (_file!.CanSeek)
                _file.Seek(0, SeekOrigin.End);
            _file.Write(bytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A full disk or a missing permission must not stop the node or its console output: the next lines retry the file.
            if (!_hasWarned)
            {
                // Reported as an error, because some commands show only errors on the console.
                _console?.Write(LogLevel.Error, $"Failed to write {_path}: {error.Message.TrimEnd('.')}. Set LOG_DIR to a writable directory.");
                _console?.Flush();
            }
            _hasWarned = true;
            _file?.Dispose();
            _file = null;
        }
    }

    private void Roll(string hour)
    {
        _file?.Dispose();
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(_path!))!);
        if (File.Exists(_path))
        {
            var written =
                _hour.Length > 0
                    ? _hour
                    : new DateTimeOffset(File.GetLastWriteTimeUtc(_path!)).ToLocalTime().ToString("yyyy-MM-dd-HH", CultureInfo.InvariantCulture);
            if (written != hour)
                File.Move(_path!, $"{_path}.{written}", overwrite: true);
        }

        // Unbuffered, so that closing the file cannot fail on a full disk.
        _file = new FileStream(_path!, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        _hour = hour;
    }
}
