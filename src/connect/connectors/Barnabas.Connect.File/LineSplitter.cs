using System.Runtime.InteropServices;

namespace Barnabas.Connect.File;

/// <summary>Splits the bytes of a file into lines that end with \n, \r or \r\n. Not thread-safe.</summary>
internal sealed class LineSplitter
{
    private byte[] _bytes = new byte[8192];
    private int _begin;
    private int _end;
    private int _searched;
    private int _skipped;
    private bool _isAtStart = true;
    private bool _isBehindReturn;
    private LineText _text = LineText.Standard;

    /// <summary>The number of buffered bytes not yet returned as a line.</summary>
    public int HeldBytes => _end - _begin;

    /// <summary>Discards the buffer to start at a new file or position.</summary>
    /// <param name="isAtStart">Whether the position is the start of the file.</param>
    /// <param name="isBehindReturn">Whether the position follows a \r, so that a \n may come next.</param>
    public void Begin(bool isAtStart, bool isBehindReturn)
    {
        (_begin, _end, _searched, _skipped) = (0, 0, 0, 0);
        (_isAtStart, _isBehindReturn) = (isAtStart, isBehindReturn);
    }

    /// <summary>Appends bytes in the file's encoding.</summary>
    public void Add(ReadOnlySpan<byte> bytes, LineText text)
    {
        _text = text;
        if (_isAtStart && text.Width == 1)
        {
            // If a file is truncated and its writer keeps its position, the file starts with a hole that reads as zeros.
            var content = bytes.TrimStart((byte)0);
            _skipped += bytes.Length - content.Length;
            if (content.Length == 0)
                return;
            bytes = content;
        }

        _isAtStart = false;
        if (_begin > 0)
        {
            _bytes.AsSpan(_begin, _end - _begin).CopyTo(_bytes);
            (_searched, _end, _begin) = (_searched - _begin, _end - _begin, 0);
        }

        if (_bytes.Length < _end + bytes.Length)
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _end + bytes.Length));
        bytes.CopyTo(_bytes.AsSpan(_end));
        _end += bytes.Length;
    }

    /// <summary>Gets the next complete line, including its terminator. The memory is valid until the next call to <see cref="Add"/>.</summary>
    /// <param name="isQuiet">Whether the input has been idle, so that a trailing \r counts as a terminator.</param>
    /// <param name="line">The line, including its terminator.</param>
    /// <param name="endLength">The length of the terminator.</param>
    /// <param name="bytes">The number of file bytes consumed.</param>
    public bool TryTake(bool isQuiet, out ReadOnlyMemory<byte> line, out int endLength, out int bytes)
    {
        (line, endLength, bytes) = (default, 0, 0);
        var width = _text.Width;
        if (_isBehindReturn && HeldBytes >= width)
        {
            _isBehindReturn = false;
            if (IndexOf('\n', '\n', _begin, _begin + width) >= 0)
            {
                _begin += width;
                _skipped += width;
            }
        }

        var at = IndexOf('\n', '\r', Math.Max(_searched, _begin), _end);
        if (at < 0)
        {
            _searched = _end - ((_end - _begin) % width);
            return false;
        }

        var isReturn = IndexOf('\r', '\r', at, at + width) >= 0;
        _searched = at;
        if (isReturn && at + (2 * width) > _end && !isQuiet)
            return false;
        endLength = isReturn && at + (2 * width) <= _end && IndexOf('\n', '\n', at + width, at + (2 * width)) >= 0 ? 2 * width : width;
        _isBehindReturn = isReturn && at + endLength == _end && endLength == width;
        line = Take(at + endLength - _begin, out bytes);
        return true;
    }

    /// <summary>Returns the buffered partial line at the end of the input.</summary>
    public ReadOnlyMemory<byte> TakeRest(out int bytes) => Take(HeldBytes, out bytes);

    private ReadOnlyMemory<byte> Take(int length, out int bytes)
    {
        var line = _bytes.AsMemory(_begin, length);
        bytes = _skipped + length;
        _begin += length;
        (_searched, _skipped) = (_begin, 0);
        return line;
    }

    private int IndexOf(char one, char other, int from, int to)
    {
        if (_text.Width == 1)
        {
            var found = _bytes.AsSpan(from, to - from).IndexOfAny((byte)one, (byte)other);
            return found < 0 ? -1 : from + found;
        }

        var units = MemoryMarshal.Cast<byte, ushort>(_bytes.AsSpan(from, to - from));
        var index =
            _text.IsBigEndian == BitConverter.IsLittleEndian ? units.IndexOfAny((ushort)(one << 8), (ushort)(other << 8)) : units.IndexOfAny(one, other);
        return index < 0 ? -1 : from + (2 * index);
    }
}
