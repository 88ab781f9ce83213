using System.IO.Compression;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.File.Following;

/// <summary>An open file that is tailed even if it is renamed or deleted. A <c>.gz</c> file is decompressed. Used by one task.</summary>
internal sealed class FollowedFile : IDisposable
{
    private const int BufferBytes = 64 * 1024;
    private const int TailBytes = 64;

    private readonly FileStream _file;
    private readonly byte[] _tail = new byte[TailBytes];
    private Stream _content;
    private long _contentPosition;
    private byte[] _head = [];
    private byte[]? _buffer;
    private int _tailLength;
    private FileFingerprint? _mark;

    private FollowedFile(string path, FileStream file)
    {
        Path = path;
        _file = file;
        Facts = FileStat.Of(file);
        _content = IsCompressed ? Decompressing() : file;
    }

    /// <summary>The path at the time it was opened.</summary>
    public string Path { get; }

    public FileStat Facts { get; }

    /// <summary>The position of the next byte to read.</summary>
    public long Position { get; private set; }

    /// <summary>The first bytes of the file that have been read so far, up to <see cref="FileFingerprint.MaxHeadBytes"/>.</summary>
    public ReadOnlySpan<byte> Head => _head;

    /// <summary>The file's fingerprint.</summary>
    public FileFingerprint Mark => _mark ??= new FileFingerprint(Facts.Inode, Facts.Born, _head.Length, Crc32C.Compute(_head));

    private bool IsCompressed => Path.EndsWith(".gz", StringComparison.Ordinal);

    /// <summary>Opens a file at its beginning, or returns null if it does not exist.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static FollowedFile? TryOpen(string path)
    {
        try
        {
            // Unbuffered, so that reads see the file's current content.
            return new FollowedFile(path, new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0));
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads the next bytes, which are valid until the next call and empty at the end of the file. Returns false if the file was truncated, even if it has
    /// grown again since.
    /// </summary>
    public bool TryRead(out ReadOnlySpan<byte> bytes)
    {
        bytes = default;
        _buffer ??= new byte[BufferBytes];
        var known = IsCompressed ? 0 : _tailLength;
        GoTo(Position - known);
        var read = ReadContent(_buffer, known + 1);
        if (read < known || !_buffer.AsSpan(0, known).SequenceEqual(_tail.AsSpan(0, known)))
            return false;
        bytes = _buffer.AsSpan(known, read - known);
        if (bytes.Length == 0)
            return true;
        if (_head.Length < FileFingerprint.MaxHeadBytes && _head.Length - Position is >= 0 and var held && held < bytes.Length)
        {
            var fresh = bytes[(int)held..];
            _head = [.. _head, .. fresh[..Math.Min(fresh.Length, FileFingerprint.MaxHeadBytes - _head.Length)]];
            _mark = null;
        }

        Position += bytes.Length;
        Remember(_buffer.AsSpan(0, read));
        return true;
    }

    /// <summary>Seeks to an offset if the file's first bytes and the preceding line match its fingerprints.</summary>
    public bool TryGoTo(FileSourceOffset place)
    {
        var head = new byte[FileFingerprint.MaxHeadBytes];
        GoTo(0);
        head = head[..ReadContent(head, head.Length)];
        if (place.File?.HasHead(head) == false)
            return false;
        var before = new byte[Math.Min(place.Position, FileSourceOffset.MaxLineBytes)];
        if (!GoTo(place.Position - before.Length) || ReadContent(before, before.Length) < before.Length)
            return false;
        if (place.LineLength > 0 && Crc32C.Compute(before.AsSpan()[^place.LineLength..]) != place.LineSum)
            return false;
        _head = head;
        _mark = null;
        Position = place.Position;
        Remember(before);
        return true;
    }

    /// <summary>Returns the current offset, which can be used to find the file again.</summary>
    public FileSourceOffset PlaceAt(DateTimeOffset now) => FileSourceOffset.After(_tail.AsSpan(0, _tailLength), Position, Mark, now.ToUnixTimeMilliseconds());

    /// <summary>Goes back to the beginning, as if nothing had been read.</summary>
    public void Rewind()
    {
        (Position, _tailLength, _head, _mark) = (0, 0, [], null);
    }

    public bool IsEmpty => GoTo(0) && ReadContent(new byte[1], 1) == 0;

    /// <summary>Whether the position follows a line terminator, as it does after every record.</summary>
    public bool IsAfterLineEnd => Position == 0 || _tail.AsSpan(0, _tailLength) is [.., (byte)'\n' or (byte)'\r'] or [.., (byte)'\n' or (byte)'\r', 0];

    /// <summary>Whether the position follows a carriage return, so that a line feed may come next.</summary>
    public bool IsAfterCarriageReturn => _tail.AsSpan(0, _tailLength) is [.., (byte)'\r'] or [.., (byte)'\r', 0];

    public void Dispose()
    {
        if (IsCompressed)
            _content.Dispose();
        _file.Dispose();
    }

    private void Remember(ReadOnlySpan<byte> read)
    {
        _tailLength = Math.Min(read.Length, TailBytes);
        read[^_tailLength..].CopyTo(_tail);
    }

    private bool GoTo(long position)
    {
        if (!IsCompressed)
        {
            _file.Position = position;
            return true;
        }

        if (position < _contentPosition)
        {
            _content.Dispose();
            _content = Decompressing();
            _contentPosition = 0;
        }

        if (position == _contentPosition)
            return true;
        var skipped = new byte[BufferBytes];
        while (_contentPosition < position)
            if (ReadContent(skipped.AsSpan(0, (int)Math.Min(skipped.Length, position - _contentPosition)), 1) == 0)
                return false;
        return true;
    }

    private int ReadContent(Span<byte> buffer, int least)
    {
        var read = buffer.Length == 0 ? 0 : _content.ReadAtLeast(buffer, Math.Min(least, buffer.Length), throwOnEndOfStream: false);
        _contentPosition += read;
        return read;
    }

    private GZipStream Decompressing()
    {
        _file.Position = 0;
        return new GZipStream(_file, CompressionMode.Decompress, leaveOpen: true);
    }
}
