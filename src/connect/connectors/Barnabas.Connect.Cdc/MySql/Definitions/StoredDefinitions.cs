using System.IO.Compression;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Text;
using Barnabas.Connect.Cdc.MySql.Binlog;

namespace Barnabas.Connect.Cdc.MySql.Definitions;

/// <summary>Stores the definitions in a source offset, as Base64 of a Brotli stream in which equal definitions appear once. Not thread-safe.</summary>
/// <param name="scope">Identifies the settings that select the read tables.</param>
internal sealed class StoredDefinitions(string scope)
{
    public const string Key = "table_definitions";

    /// <summary>The maximum length of the field. The offset must fit in one record, and exactly-once delivery writes it with each transaction.</summary>
    public const int MaxLength = 256 * 1024;

    private const string PositionKey = "table_definitions_position";
    private const int MaxDecodedBytes = 16 * 1024 * 1024;
    private const int MaxItems = 1_000_000;
    private const byte Version = 1;

    private readonly ConditionalWeakTable<KnownTable, string> _encodedTables = [];
    private (KnownTables? Tables, string? Text) _last;

    /// <summary>Adds the definitions to an offset that has its position. Returns false if they exceed the size limit.</summary>
    public bool Save(KnownTables tables, Dictionary<string, object?> offset)
    {
        if (!ReferenceEquals(_last.Tables, tables))
            _last = (tables, Encode(tables));
        if (_last.Text is not null)
            (offset[Key], offset[PositionKey]) = (_last.Text, HashPosition(new(offset)));
        return _last.Text is not null;
    }

    /// <summary>Returns null if the offset has no definitions, or if a user has changed its position.</summary>
    /// <exception cref="InvalidDataException">The field is invalid.</exception>
    public KnownTables? Load(StoredOffset offset, IEqualityComparer<string> names)
    {
        if (offset.Text(Key) is not { } text || offset.Number(PositionKey) != HashPosition(offset))
            return null;
        try
        {
            using var compressed = new BrotliStream(
                new MemoryStream(text.Length <= MaxLength ? Convert.FromBase64String(text) : []),
                CompressionMode.Decompress
            );
            using var header = new BinaryReader(compressed);
            if (header.ReadByte() != Version || header.ReadInt32() is not (>= 0 and <= MaxDecodedBytes and var length))
                throw new FormatException("The version or the length is not supported.");
            using var reader = new Reader(BinlogEvent.ReadExactly(compressed, length));
            var (isComplete, tables) = (reader.ReadString() == scope & reader.ReadBoolean(), new TableIndex<KnownTable>(names));
            for (var groups = reader.ReadCount(); groups > 0; groups--)
            {
                var table = reader.ReadTable();
                foreach (var (name, created) in reader.ReadList(() => (new TableName(reader.ReadString(), reader.ReadString()), reader.ReadNumber())))
                    tables = tables.With(name, created is null ? table : table with { CreatedSeconds = created });
            }
            return new(tables, isComplete);
        }
        catch (Exception error) when (error is FormatException or IOException or InvalidOperationException or MalformedBinlogException)
        {
            throw new InvalidDataException(error.Message, error);
        }
    }

    private static long HashPosition(StoredOffset offset) =>
        Crc32.HashToUInt32(Encoding.UTF8.GetBytes($"{offset.Text("file")}:{offset.Text("pos")}:{offset.Text("gtids")}"));

    private static void WriteNumber(BinaryWriter writer, long? number) => writer.Write7BitEncodedInt64(number + 1 ?? 0);

    private static void WriteList<T>(BinaryWriter writer, IReadOnlyCollection<T>? items, Action<T> write)
    {
        WriteNumber(writer, items?.Count);
        foreach (var item in items ?? [])
            write(item);
    }

    // The bytes are returned as Latin-1 text, which compares by value.
    private static string EncodeTable(KnownTable table)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        WriteFlags(table.IsListed, table.IsVersioned);
        WriteNumber(writer, table.HashColumns);
        WriteList(writer, table.PrimaryKey, writer.Write);
        WriteList(writer, table.UniqueKey, writer.Write);
        WriteList(writer, table.Columns, WriteColumn);
        return Encoding.Latin1.GetString(bytes.ToArray());

        void WriteFlags(params bool[] flags) => writer.Write((byte)flags.Select((flag, bit) => flag ? 1 << bit : 0).Sum());

        void WriteColumn(KnownColumn known)
        {
            writer.Write(known.Name);
            WriteFlags(known.Definition is not null, known.LacksDefault, known.IsOptional);
            if (known.Definition is not { } column)
                return;
            WriteFlags(
                column.IsNullable,
                column.IsUnsigned,
                column.IsAutoIncrement,
                column.IsGenerated,
                column.Charset is not null,
                column.Default is not null
            );
            foreach (var text in new[] { column.DataType, column.Charset, column.Default }.OfType<string>())
                writer.Write(text);
            foreach (var number in (int?[])[column.Length, column.Scale, column.Bytes])
                WriteNumber(writer, number);
            WriteList(writer, column.Labels, writer.Write);
        }
    }

    private string? Encode(KnownTables known)
    {
        var groups = known
            .Tables.Entries.OrderBy(entry => entry.Name.ToString(), StringComparer.Ordinal)
            .GroupBy(entry => _encodedTables.GetValue(entry.Value, EncodeTable))
            .ToList();
        var items = groups.Sum(group => 1 + group.Count() + group.First().Value.Columns.Sum(column => 3 + (column.Definition?.Labels.Count ?? 0)));
        if (items > MaxItems || groups.Sum(group => (long)group.Key.Length) > MaxDecodedBytes)
            return null;
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(scope);
        writer.Write(known.IsComplete);
        WriteList(writer, groups, WriteGroup);

        using var output = new MemoryStream();
        using (var compressed = new BinaryWriter(new BrotliStream(output, CompressionLevel.Optimal, leaveOpen: true)))
        {
            compressed.Write(Version);
            compressed.Write((int)bytes.Length);
            compressed.Write(bytes.GetBuffer(), 0, (int)bytes.Length);
        }
        return bytes.Length <= MaxDecodedBytes && Convert.ToBase64String(output.ToArray()) is { Length: <= MaxLength } text ? text : null;

        void WriteGroup(IGrouping<string, (TableName Name, KnownTable Value)> group)
        {
            writer.Write(Encoding.Latin1.GetBytes(group.Key));
            WriteNumber(writer, group.Count());
            foreach (var (name, table) in group)
            {
                writer.Write(name.Namespace);
                writer.Write(name.Name);
                WriteNumber(writer, table.CreatedSeconds);
            }
        }
    }

    private sealed class Reader(byte[] bytes) : BinaryReader(new MemoryStream(bytes))
    {
        private long _items;

        public long? ReadNumber() => Read7BitEncodedInt64() is > 0 and var number ? number - 1 : null;

        public int ReadCount() => Count(ReadNumber() ?? 0);

        public List<T> ReadList<T>(Func<T> read) => ReadOptionalList(read) ?? [];

        public KnownTable ReadTable()
        {
            var flags = ReadByte();
            var table = new KnownTable
            {
                IsListed = IsSet(flags, 0),
                IsVersioned = IsSet(flags, 1),
                HashColumns = ReadSize() ?? 0,
                PrimaryKey = ReadOptionalList(ReadString),
                UniqueKey = ReadOptionalList(ReadString),
                Columns = ReadList(ReadColumn),
            };
            return table.Columns.DistinctBy(column => column.Name, KnownTable.Names).Count() == table.Columns.Count
                ? table
                : throw new FormatException("A table has duplicate columns.");
        }

        private static bool IsSet(byte flags, int bit) => (flags & (1 << bit)) != 0;

        private int? ReadSize() => ReadNumber() is { } size ? (size <= int.MaxValue ? (int)size : throw new FormatException("A size is too large.")) : null;

        private int Count(long count) =>
            count <= MaxItems && (_items += count) <= MaxItems ? (int)count : throw new FormatException("There are too many items.");

        private List<T>? ReadOptionalList<T>(Func<T> read)
        {
            if (ReadNumber() is not { } count)
                return null;
            List<T> items = [];
            for (var rest = Count(count); rest > 0; rest--)
                items.Add(read());
            return items;
        }

        private KnownColumn ReadColumn()
        {
            var (name, known) = (ReadString(), ReadByte());
            return new(name, IsSet(known, 0) ? ReadDefinition(name, ReadByte()) : null, IsSet(known, 1)) { IsOptional = IsSet(known, 2) };
        }

        private MySqlColumn ReadDefinition(string name, byte flags) =>
            new(name, ReadString(), IsSet(flags, 0))
            {
                IsUnsigned = IsSet(flags, 1),
                IsAutoIncrement = IsSet(flags, 2),
                IsGenerated = IsSet(flags, 3),
                Charset = IsSet(flags, 4) ? ReadString() : null,
                Default = IsSet(flags, 5) ? ReadString() : null,
                Length = ReadSize(),
                Scale = ReadSize(),
                Bytes = ReadSize(),
                Labels = ReadList(ReadString),
            };
    }
}
