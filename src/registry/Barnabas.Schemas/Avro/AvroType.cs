using System.Collections.ObjectModel;
using System.Text.Json;

namespace Barnabas.Schemas.Avro;

internal enum AvroKind
{
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Record,
    Enum,
    Array,
    Map,
    Union,
    Fixed,
}

/// <summary>A node of an Avro schema. A recursive type is a cycle, so nodes are compared by reference. Immutable after parsing.</summary>
internal sealed class AvroType(AvroKind kind, string name, string? space = null)
{
    private readonly OrderedDictionary<string, AvroField>? _fields = kind == AvroKind.Record ? [] : null;
    private readonly OrderedDictionary<string, int>? _symbols = kind == AvroKind.Enum ? [] : null;

    public AvroKind Kind { get; } = kind;

    /// <summary>The unqualified name, or a keyword such as <c>int</c> or <c>array</c> if the type is not named.</summary>
    public string Name { get; } = name;

    public string? Namespace { get; } = space;

    public string FullName { get; } = space is null ? name : $"{space}.{name}";

    public bool IsNamed => Kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed;

    /// <summary>Whether the record was declared with the keyword <c>error</c>.</summary>
    public bool IsError { get; init; }

    /// <summary>Whether the type is defined in a referenced schema.</summary>
    public bool IsImported { get; init; }

    /// <summary>The record in whose field this named type is defined, or null.</summary>
    public AvroType? Enclosing { get; init; }

    public string? Doc { get; init; }

    /// <summary>The aliases as full names.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    public IReadOnlyList<AvroField> Fields => _fields is null ? Array.Empty<AvroField>() : _fields.Values;

    public IReadOnlyList<string> Symbols => _symbols is null ? Array.Empty<string>() : _symbols.Keys;

    public string? EnumDefault { get; init; }

    public IReadOnlyList<AvroType> Branches { get; init; } = [];

    /// <summary>The type of an array's items or of a map's values.</summary>
    public AvroType Items
    {
        get => field ?? throw new InvalidOperationException($"{FullName} is not an array or a map.");
        init;
    }

    public int Size { get; init; }

    /// <summary>The custom attributes in declaration order, including those of the logical type.</summary>
    public IReadOnlyDictionary<string, JsonElement> Properties
    {
        get;
        init
        {
            field = value;
            LogicalType = value.GetValueOrDefault("logicalType") is { ValueKind: JsonValueKind.String } logical ? logical.GetString() : null;
        }
    } = ReadOnlyDictionary<string, JsonElement>.Empty;

    public string? LogicalType { get; private init; }

    public AvroField? FindField(string fieldName) => _fields?.GetValueOrDefault(fieldName);

    /// <summary>Returns the index of an enum symbol, or -1.</summary>
    public int IndexOfSymbol(string symbol) => _symbols?.GetValueOrDefault(symbol, -1) ?? -1;

    public bool TryAddField(AvroField added) => _fields!.TryAdd(added.Name, added);

    public bool TryAddSymbol(string symbol) => _symbols!.TryAdd(symbol, _symbols.Count);

    /// <summary>Describes the type for an error message.</summary>
    public override string ToString() =>
        Kind switch
        {
            AvroKind.Union => $"[{SchemaJson.Abbreviate(string.Join(", ", Branches.Take(50).Select(branch => branch.FullName)))}]",
            AvroKind.Fixed => $"fixed {FullName} of {Size} bytes",
            AvroKind.Enum => $"enum {FullName}",
            AvroKind.Record => $"record {FullName}",
            _ => LogicalType is null ? Name : $"{Name} ({SchemaJson.Abbreviate(LogicalType)})",
        };
}

/// <summary>A field of an Avro record.</summary>
internal sealed class AvroField
{
    public required string Name { get; init; }

    public required int Position { get; init; }

    public required AvroType Type { get; init; }

    public required string? Doc { get; init; }

    /// <summary>The default value, or null if there is none. In a stored schema, it may not match the type.</summary>
    public required JsonElement? Default { get; init; }

    public required string Order { get; init; }

    public required IReadOnlyList<string> Aliases { get; init; }

    public required IReadOnlyDictionary<string, JsonElement> Properties { get; init; }
}
