namespace Barnabas.Connect.Storage.Schemas;

/// <summary>Reads the rows of a <see cref="RowEncoder"/>.</summary>
internal ref struct RowReader(ReadOnlySpan<byte> rows)
{
    private readonly ReadOnlySpan<byte> _rows = rows;

    public int Position { get; private set; }

    public long ReadLong()
    {
        ulong zigzag = 0;
        for (var shift = 0; ; shift += 7)
        {
            var next = _rows[Position++];
            zigzag |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return (long)(zigzag >> 1) ^ -(long)(zigzag & 1);
        }
    }

    /// <summary>Reads a boolean, or whether an optional value is present.</summary>
    public bool ReadFlag() => _rows[Position++] != 0;

    public ReadOnlySpan<byte> ReadBytes() => ReadFixed((int)ReadLong());

    public ReadOnlySpan<byte> ReadFixed(int length)
    {
        Position += length;
        return _rows.Slice(Position - length, length);
    }
}
