using System.IO.Compression;

namespace Barnabas.Connect.Cdc.MySql.Binlog;

/// <summary>The event types of MySQL and, from 160, of MariaDB.</summary>
internal enum EventType : byte
{
    Query = 2,
    Stop = 3,
    Rotate = 4,
    IntVar = 5,
    AppendBlock = 9,
    DeleteFile = 11,
    Rand = 13,
    UserVar = 14,
    FormatDescription = 15,
    Xid = 16,
    BeginLoadQuery = 17,
    ExecuteLoadQuery = 18,
    TableMap = 19,
    WriteRowsV1 = 23,
    UpdateRowsV1 = 24,
    DeleteRowsV1 = 25,
    Incident = 26,
    Heartbeat = 27,
    RowsQuery = 29,
    WriteRows = 30,
    UpdateRows = 31,
    DeleteRows = 32,
    Gtid = 33,
    AnonymousGtid = 34,
    PreviousGtids = 35,
    TransactionContext = 36,
    ViewChange = 37,
    XaPrepare = 38,
    PartialUpdateRows = 39,
    TransactionPayload = 40,
    HeartbeatV2 = 41,
    AnnotateRows = 160,
    BinlogCheckpoint = 161,
    MariaDbGtid = 162,
    GtidList = 163,
    StartEncryption = 164,
    CompressedQuery = 165,
    CompressedWriteRowsV1 = 166,
    CompressedUpdateRowsV1 = 167,
    CompressedDeleteRowsV1 = 168,
}

/// <summary>A position in the binlog of one server.</summary>
internal readonly record struct BinlogPosition(string File, long Offset)
{
    /// <summary>The position of a file's first event.</summary>
    public const long Start = 4;

    // The names differ only in their number, which can outgrow its padding.
    public bool IsBefore(BinlogPosition other) =>
        File == other.File ? Offset < other.Offset
        : File.Length != other.File.Length ? File.Length < other.File.Length
        : string.CompareOrdinal(File, other.File) < 0;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{File}:{Offset}");
}

/// <summary>The fields of a query event.</summary>
internal readonly ref struct QueryEvent(long thread, bool hasFailed, string database, ReadOnlySpan<byte> variables, ReadOnlySpan<byte> text)
{
    /// <summary>The ID of the connection.</summary>
    public long Thread => thread;

    /// <summary>Whether the statement has failed after a part of it took effect.</summary>
    public bool HasFailed => hasFailed;

    /// <summary>The default database.</summary>
    public string Database => database;

    /// <summary>The status variables.</summary>
    public ReadOnlySpan<byte> Variables { get; } = variables;

    /// <summary>The statement in the client's character set.</summary>
    public ReadOnlySpan<byte> Text { get; } = text;
}

/// <summary>An event without its header and checksum. The body is valid until the next event is read.</summary>
/// <param name="Type">The type.</param>
/// <param name="Seconds">The time in Unix epoch seconds.</param>
/// <param name="ServerId">The server on which the change was made.</param>
/// <param name="IsIgnorable">Whether a reader that does not know the type may skip the event.</param>
/// <param name="Start">The position of the event, or of the compressed transaction that contains it.</param>
/// <param name="End">The position after it.</param>
/// <param name="Body">The body.</param>
internal readonly record struct BinlogEvent(
    EventType Type,
    long Seconds,
    long ServerId,
    bool IsIgnorable,
    BinlogPosition Start,
    BinlogPosition End,
    ReadOnlyMemory<byte> Body
)
{
    public bool IsQuery => Type is EventType.Query or EventType.CompressedQuery or EventType.ExecuteLoadQuery;

    /// <summary>Decompresses a part of a MariaDB event.</summary>
    public static byte[] Inflate(ReadOnlySpan<byte> data)
    {
        var reader = new BinlogReader(data);
        var length = reader.ReadBig(reader.ReadByte() & 7);
        using var stream = new ZLibStream(new MemoryStream(reader.Rest.ToArray()), CompressionMode.Decompress);
        return ReadExactly(stream, length);
    }

    /// <summary>Reads decompressed bytes. The memory grows with the bytes that exist, and not with the declared length.</summary>
    public static byte[] ReadExactly(Stream stream, long length)
    {
        if (length is < 0 or > PacketConnection.MaxPayloadBytes)
            throw new MalformedBinlogException("a compressed event is larger than 1 GiB");
        var bytes = new byte[Math.Min(length, 64 * 1024)];
        try
        {
            for (var filled = 0; ; Array.Resize(ref bytes, (int)Math.Min(length, 2L * filled)))
            {
                stream.ReadExactly(bytes.AsSpan(filled));
                if ((filled = bytes.Length) == length)
                    return bytes;
            }
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            throw new MalformedBinlogException($"a compressed event is corrupt ({error.Message.TrimEnd('.')})");
        }
    }

    public QueryEvent ReadQuery()
    {
        const int LoadFieldBytes = 13;
        var reader = new BinlogReader(Body.Span);
        var (thread, _, databaseLength, error, statusLength) = (
            reader.ReadLittle(4),
            reader.ReadLittle(4),
            reader.ReadByte(),
            reader.ReadLittle(2),
            reader.ReadLittle(2)
        );
        reader.Take(Type == EventType.ExecuteLoadQuery ? LoadFieldBytes : 0);
        var variables = reader.Take(statusLength);
        var database = reader.ReadText(databaseLength);
        reader.Take(1);
        return new(thread, error != 0, database, variables, Type == EventType.CompressedQuery ? Inflate(reader.Rest) : reader.Rest);
    }
}
