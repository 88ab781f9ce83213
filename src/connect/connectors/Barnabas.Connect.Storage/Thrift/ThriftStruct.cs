using System.Text;

namespace Barnabas.Connect.Storage.Thrift;

/// <summary>The types of Thrift, with their codes in the binary protocol.</summary>
internal enum ThriftType : byte
{
    Stop = 0,
    Bool = 2,
    Byte = 3,
    Double = 4,
    Int16 = 6,
    Int32 = 8,
    Int64 = 10,
    Binary = 11,
    Struct = 12,
    Map = 13,
    Set = 14,
    List = 15,
}

/// <summary>
/// A Thrift struct by field ID, without generated code, so that unknown fields survive a round trip. A value is a bool, sbyte, double, short, int, long,
/// string, byte array, struct, <see cref="ThriftList"/> or <see cref="ThriftMap"/>. Strings are read as byte arrays, and null fields are not written.
/// </summary>
internal sealed class ThriftStruct
{
    private readonly SortedDictionary<short, object> _fields = [];

    public IEnumerable<KeyValuePair<short, object>> Fields => _fields;

    public object? this[short id]
    {
        get => _fields.GetValueOrDefault(id);
        set
        {
            if (value is null)
                _fields.Remove(id);
            else
                _fields[id] = value;
        }
    }

    public static ThriftType TypeOf(object value) =>
        value switch
        {
            bool => ThriftType.Bool,
            sbyte => ThriftType.Byte,
            double => ThriftType.Double,
            short => ThriftType.Int16,
            int => ThriftType.Int32,
            long => ThriftType.Int64,
            string or byte[] => ThriftType.Binary,
            ThriftStruct => ThriftType.Struct,
            ThriftMap => ThriftType.Map,
            ThriftList list => list.IsSet ? ThriftType.Set : ThriftType.List,
            _ => throw new ArgumentException($"{value.GetType()} is not a Thrift type.", nameof(value)),
        };

    public static string? TextOf(object? value) => value is byte[] bytes ? Encoding.UTF8.GetString(bytes) : value as string;

    public string? Text(short id) => TextOf(this[id]);

    public ThriftStruct? Struct(short id) => this[id] as ThriftStruct;

    public List<ThriftStruct> Structs(short id) => [.. (this[id] as ThriftList)?.Items.OfType<ThriftStruct>() ?? []];

    /// <summary>Returns a shallow copy.</summary>
    public ThriftStruct Copy()
    {
        var copy = new ThriftStruct();
        foreach (var (id, value) in _fields)
            copy[id] = value;
        return copy;
    }
}

internal sealed record ThriftList(ThriftType ItemType, IReadOnlyList<object> Items, bool IsSet = false)
{
    public static ThriftList Of(IEnumerable<ThriftStruct> items) => new(ThriftType.Struct, [.. items]);

    public static ThriftList Of(IEnumerable<string> items) => new(ThriftType.Binary, [.. items]);
}

internal sealed record ThriftMap(ThriftType KeyType, ThriftType ValueType, IReadOnlyList<(object Key, object Value)> Entries)
{
    public static ThriftMap Of(IReadOnlyDictionary<string, string> map) =>
        new(ThriftType.Binary, ThriftType.Binary, [.. map.Select(pair => ((object)pair.Key, (object)pair.Value))]);

    public Dictionary<string, string> ToTexts() =>
        Entries
            .DistinctBy(entry => ThriftStruct.TextOf(entry.Key))
            .ToDictionary(entry => ThriftStruct.TextOf(entry.Key) ?? "", entry => ThriftStruct.TextOf(entry.Value) ?? "");
}
