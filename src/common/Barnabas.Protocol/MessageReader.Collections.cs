namespace Barnabas.Protocol;

public ref partial struct MessageReader
{
    /// <summary>
    /// Reads an array length, or -1 for null. Rejects a length that cannot fit in the remaining bytes at <paramref name="minimumSize"/> bytes per element.
    /// </summary>
    public int ReadArrayLength(bool flexible, int minimumSize, bool isNullable, string field) =>
        ReadElementCount(flexible, minimumSize, isNullable, field, ObjectElementBytes);

    private int ReadElementCount(bool flexible, int minimumSize, bool isNullable, string field, int bytesEach)
    {
        var count = ReadCount(flexible, minimumSize, isNullable, field);
        if (count > 0)
            CountElements(count, bytesEach);
        return count;
    }

    private int ReadCount(bool flexible, int minimumSize, bool isNullable, string field)
    {
        var count = flexible ? (int)ReadUnsignedVarint() - 1 : ReadInt32();
        if (count < 0)
        {
            // In the non-flexible encoding, Kafka treats any negative count as null.
            if (!isNullable)
                MalformedMessageException.ThrowNull(field);
            return -1;
        }
        if (count > Remaining / minimumSize)
            MalformedMessageException.ThrowCount(field, count, Remaining);
        return count;
    }

    /// <summary>
    /// Returns the initial capacity for a list of references. The declared element count is capped so that the list uses no more memory than the unread bytes
    /// of the message. The list grows as elements are read.
    /// </summary>
    internal readonly int CapacityFor(int count) => Math.Min(count, 4 + (Remaining / IntPtr.Size));

    /// <summary>Reads whether a nullable struct follows.</summary>
    internal bool ReadPresence(string field)
    {
        var mark = ReadInt8();
        if (mark is not (1 or -1))
            MalformedMessageException.ThrowLength(field, mark);
        return mark == 1;
    }

    /// <summary>Reads the presence marker of a nullable struct in a tagged field, which Kafka encodes differently.</summary>
    internal bool ReadTaggedPresence() => ReadUnsignedVarint() != 0;

    /// <summary>Reads a string list. Returns null if it is empty, because messages create their lists lazily.</summary>
    internal List<string>? ReadStringList(bool flexible, string field)
    {
        var count = ReadArrayLength(flexible, flexible ? 1 : 2, isNullable: false, field);
        return count == 0 ? null : ReadStrings(count, flexible, field);
    }

    internal List<string>? ReadNullableStringList(bool flexible)
    {
        var count = ReadArrayLength(flexible, flexible ? 1 : 2, isNullable: true, "array");
        return count < 0 ? null : ReadStrings(count, flexible, "element");
    }

    internal List<Uuid>? ReadUuidList(bool flexible, string field)
    {
        var count = ReadElementCount(flexible, 16, isNullable: false, field, NumberElementBytes);
        return count == 0 ? null : ReadUuids(count);
    }

    internal List<Uuid>? ReadNullableUuidList(bool flexible)
    {
        var count = ReadElementCount(flexible, 16, isNullable: true, "array", NumberElementBytes);
        return count < 0 ? null : ReadUuids(count);
    }

    internal List<sbyte>? ReadInt8List(bool flexible, string field)
    {
        var count = ReadCount(flexible, 1, isNullable: false, field);
        if (count == 0)
            return null;
        // These are types, such as the acknowledgement of each record, which get no results.
        Meter?.Add(count);
        var items = new List<sbyte>(count);
        for (var i = 0; i < count; i++)
            items.Add(ReadInt8());
        return items;
    }

    internal List<short>? ReadInt16List(bool flexible, string field)
    {
        var count = ReadElementCount(flexible, 2, isNullable: false, field, NumberElementBytes);
        if (count == 0)
            return null;
        var items = new List<short>(count);
        for (var i = 0; i < count; i++)
            items.Add(ReadInt16());
        return items;
    }

    internal List<int>? ReadInt32List(bool flexible, string field)
    {
        var count = ReadElementCount(flexible, 4, isNullable: false, field, NumberElementBytes);
        return count == 0 ? null : ReadInt32s(count);
    }

    internal List<int>? ReadNullableInt32List(bool flexible)
    {
        var count = ReadElementCount(flexible, 4, isNullable: true, "array", NumberElementBytes);
        return count < 0 ? null : ReadInt32s(count);
    }

    internal List<long>? ReadInt64List(bool flexible, string field)
    {
        var count = ReadElementCount(flexible, 8, isNullable: false, field, NumberElementBytes);
        if (count == 0)
            return null;
        var items = new List<long>(count);
        for (var i = 0; i < count; i++)
            items.Add(ReadInt64());
        return items;
    }

    private List<int> ReadInt32s(int count)
    {
        var items = new List<int>(count);
        for (var i = 0; i < count; i++)
            items.Add(ReadInt32());
        return items;
    }

    private List<Uuid> ReadUuids(int count)
    {
        var items = new List<Uuid>(count);
        for (var i = 0; i < count; i++)
            items.Add(ReadUuid());
        return items;
    }

    private List<string> ReadStrings(int count, bool flexible, string field)
    {
        var items = new List<string>(CapacityFor(count));
        for (var i = 0; i < count; i++)
            items.Add(ReadName(flexible, field));
        return items;
    }
}
