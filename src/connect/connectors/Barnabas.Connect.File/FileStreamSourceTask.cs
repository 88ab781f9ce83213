using System.IO.Pipes;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.File.Following;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.File;

/// <summary>Reads complete lines and buffers a partial one. The source offset is the byte position after a line and the identity of its file.</summary>
public sealed class FileStreamSourceTask : SourceTask
{
    private const int MaxLineBytes = 16 * 1024 * 1024;
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(1);

    private readonly LineSplitter _lines = new();
    private TimeProvider _time = TimeProvider.System;
    private TaskMemory _memory = TaskMemory.Unlimited;
    private string? _file;
    private string _topic = "";
    private int _batch;
    private FileFollower? _follower;
    private FileSourceOffset? _place;
    private LineText _configured = LineText.Standard;
    private LineText? _text;
    private long _position;
    private bool _isQuiet;
    private Dictionary<string, object?> _partition = [];

    // Standard input or a pipe. It cannot be re-read, so it has no offset.
    private Stream? _pipe;
    private byte[] _pipeBuffer = [];
    private Task<int>? _deviceRead;

    /// <inheritdoc/>
    public override async Task StartAsync(SourceTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        var values = FileStreamSourceConnector.Definition.Parse(configs);
        _time = context.Time;
        _memory = context.Memory;
        _file = values.FindString(FileStreamSourceConnector.FileKey);
        _topic = values.GetString(FileStreamSourceConnector.TopicKey);
        _batch = values.GetInt(FileStreamSourceConnector.BatchKey);
        _configured = LineText.Parse(FileStreamSourceConnector.EncodingKey, values.GetString(FileStreamSourceConnector.EncodingKey));
        if (_file is null || (FileStat.Of(_file) is { IsRegular: false } && !Directory.Exists(_file)))
        {
            _pipe =
                _file is null ? Console.OpenStandardInput()
                : FileStat.Of(_file) is { IsPipe: true } ? NamedPipe.Open(_file)
                : new FileStream(_file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
            _pipeBuffer = new byte[64 * 1024];
            return;
        }

        _follower = new FileFollower(_file, _time, context.Logger);
        _partition = new() { [FileStreamSourceConnector.FilenameField] = _file };
        _place = FileSourceOffset.Of((await context.Offsets.ReadAsync([_partition], cancellationToken))[0]);
    }

    /// <inheritdoc/>
    public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
    {
        var records = new List<SourceRecord>();
        for (var bytesLeft = _memory.PollBytes; records.Count < _batch && bytesLeft > 0; )
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_lines.TryTake(_isQuiet, out var line, out var endLength, out var bytes))
            {
                Add(records, line.Span, endLength, bytes, _follower?.Current?.Mark);
                bytesLeft -= bytes;
                continue;
            }

            if (_lines.HeldBytes > MaxLineBytes)
                throw TooLong();
            if (!(_pipe is null ? ReadFile(records) : await ReadPipeAsync(records, cancellationToken)))
                break;
        }

        _isQuiet = records.Count == 0;
        if (_isQuiet)
            await Task.Delay(Wait, _time, cancellationToken);
        return records;
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        _follower?.Dispose();
        if (_pipe is not null && _file is not null)
            await _pipe.DisposeAsync();
    }

    private string Name => _file ?? "the standard input";

    // Returns whether more data may be available immediately.
    private bool ReadFile(List<SourceRecord> records)
    {
        if (_follower!.Current is null)
        {
            // The records that were read must not be lost with an exception.
            return records.Count == 0 && (Begin(canRetry: true) ? true : throw Missing());
        }

        if (!_follower.TryRead(out var bytes))
        {
            HandleTruncation(records);
            return true;
        }

        if (bytes.Length > 0)
        {
            _lines.Add(bytes, _text ??= _configured.For(_follower.Current.Head));
            return true;
        }

        if (!_follower.HasNext())
            return records.Count > 0 || _follower.Exists ? false : throw Missing();
        AddRest(records, _follower.Current.Mark);
        _follower.SwitchToNext();
        Enter();
        return true;
    }

    private async ValueTask<bool> ReadPipeAsync(List<SourceRecord> records, CancellationToken cancellationToken)
    {
        // Deliver interactive input line by line.
        if (records.Count > 0)
            return false;
        var read = _pipe is PipeStream ? await _pipe.ReadAsync(_pipeBuffer, cancellationToken) : await ReadDeviceAsync(cancellationToken);
        if (read > 0)
            _lines.Add(_pipeBuffer.AsSpan(0, read), _text ??= _configured.For(_pipeBuffer.AsSpan(0, read)));
        else
            AddRest(records, null);
        return read > 0;
    }

    // A read of the standard input or of a device cannot be cancelled, so it can outlive a poll.
    private async Task<int> ReadDeviceAsync(CancellationToken cancellationToken)
    {
        _deviceRead ??= _pipe!.ReadAsync(_pipeBuffer, CancellationToken.None).AsTask();
        var read = await _deviceRead.WaitAsync(cancellationToken);
        _deviceRead = null;
        return read;
    }

    private bool Begin(bool canRetry)
    {
        try
        {
            if (!_follower!.TryBegin(_place))
                return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var reason = Directory.Exists(_file) ? $"{_file} is a directory, not a file." : $"{_file} cannot be read: {error.Message}";
            throw canRetry && !Directory.Exists(_file) ? new RetriableException(reason, error) : new ConnectException(reason, error);
        }

        Enter();
        return true;
    }

    // The file was truncated. A copy may contain the unread data, including the buffered partial line.
    private void HandleTruncation(List<SourceRecord> records)
    {
        var mark = _follower!.Current!.Mark;
        var held = _lines.TakeRest(out var bytes);
        var before = (_text, _position);
        var hasBegun = Begin(canRetry: false);
        if (hasBegun && _place is { Position: > 0 } && _position == _place.Position)
            return;
        var after = (_text, _position);
        (_text, _position) = before;
        if (held.Length > 0)
            Add(records, held.Span, 0, bytes, mark);
        (_text, _position) = after;
    }

    private void Enter()
    {
        _text = null;
        _position = _follower!.Current!.Position;
        _lines.Begin(_position == 0, _follower.Current.IsAfterCarriageReturn);
    }

    // No more data follows, so emit the buffered partial line.
    private void AddRest(List<SourceRecord> records, FileFingerprint? mark)
    {
        var rest = _lines.TakeRest(out var bytes);
        if (rest.Length > 0)
            Add(records, rest.Span, 0, bytes, mark);
    }

    private void Add(List<SourceRecord> records, ReadOnlySpan<byte> line, int endLength, int bytes, FileFingerprint? mark)
    {
        var text = _text ?? _configured;
        var content = line[..^endLength];
        if (_position == 0 && content.Length >= text.MarkLength)
            content = content[text.MarkLength..];
        _position += bytes;
        var (value, defect) = Decode(text, content);
        var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
        if (mark is not null)
            _place = FileSourceOffset.After(line, _position, mark, now);
        records.Add(
            new SourceRecord
            {
                Topic = _topic,
                ValueSchema = defect is null ? Schema.String : Schema.Bytes,
                Value = value,
                Defect = defect,
                Timestamp = now,
                SourcePartition = mark is null ? null : _partition,
                SourceOffset = mark is null ? null : _place,
            }
        );
    }

    private (object Value, string? Defect) Decode(LineText text, ReadOnlySpan<byte> line)
    {
        try
        {
            return (StrictText.Decode(text.Encoding, line, "It", $"Set {FileStreamSourceConnector.EncodingKey} to the file's character set."), null);
        }
        catch (DataException error)
        {
            return (line.ToArray(), $"The line of {Name} that ends at byte {_position} cannot be decoded. {error.Message}");
        }
    }

    private ConnectException TooLong() => new($"The line of {Name} that begins at byte {_position} is longer than the maximum of {MaxLineBytes} bytes.");

    private RetriableException Missing() => new($"{_file} does not exist; waiting for it to be created");
}
