namespace Barnabas.Cli.Verbs.Clients.ConsoleProducer;

/// <summary>
/// Splits a stream into lines without decoding them. As in Kafka, a line ends with LF, CR or CRLF; the last terminator is optional. Lines are valid until the
/// next <see cref="FillAsync"/>.
/// </summary>
internal sealed class LineSplitter(Stream input)
{
    private const int FirstBufferBytes = 64 * 1024;

    private byte[] _buffer = new byte[FirstBufferBytes];
    private int _start;
    private int _scanned;
    private int _end;
    private bool _afterReturn;
    private bool _isEndOfStream;

    /// <summary>Returns the next buffered line, if there is one.</summary>
    public bool TryTake(out ReadOnlyMemory<byte> line)
    {
        if (_afterReturn && _start < _end)
        {
            _afterReturn = false;
            if (_buffer[_start] == '\n')
                _scanned = ++_start;
        }

        var at = _buffer.AsSpan(_scanned, _end - _scanned).IndexOfAny((byte)'\n', (byte)'\r');
        if (at >= 0)
        {
            var end = _scanned + at;
            line = _buffer.AsMemory(_start, end - _start);
            _afterReturn = _buffer[end] == '\r';
            _start = _scanned = end + 1;
            return true;
        }

        _scanned = _end;
        line = _buffer.AsMemory(_start, _end - _start);
        if (!_isEndOfStream || line.IsEmpty)
            return false;
        _start = _end;
        return true;
    }

    /// <summary>Reads more data into the buffer.</summary>
    /// <returns>False at the end of the stream. One final line may still be buffered.</returns>
    public async ValueTask<bool> FillAsync(CancellationToken cancellationToken)
    {
        if (_isEndOfStream)
            return false;
        EnsureCapacity();
        var reading = input.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
        // A terminal read cannot be cancelled, so cancel only the wait.
        var read = reading.IsCompleted ? await reading : await reading.AsTask().WaitAsync(cancellationToken);
        _end += read;
        _isEndOfStream = read == 0;
        return !_isEndOfStream;
    }

    private void EnsureCapacity()
    {
        if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            (_scanned, _end, _start) = (_scanned - _start, _end - _start, 0);
        }

        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, (int)Math.Min(_buffer.Length * 2L, Array.MaxLength));
    }
}
