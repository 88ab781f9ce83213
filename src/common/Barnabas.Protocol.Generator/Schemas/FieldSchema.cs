namespace Barnabas.Protocol.Generator.Schemas;

/// <summary>A field declaration in a schema.</summary>
internal sealed class FieldSchema(string name, FieldType type, int line)
{
    public string Name { get; } = name;

    public FieldType Type { get; } = type;

    /// <summary>The zero-based line number in the schema file.</summary>
    public int Line { get; } = line;

    public VersionRange Versions { get; set; } = VersionRange.None;

    public VersionRange Nullable { get; set; } = VersionRange.None;

    public VersionRange Tagged { get; set; } = VersionRange.None;

    public int Tag { get; set; } = -1;

    /// <summary>The default value as written, or null if unspecified.</summary>
    public string? Default { get; set; }

    public bool Ignorable { get; set; }

    /// <summary>Whether a sender can supply the array's elements while the message is written, instead of as a list.</summary>
    public bool IsStreamed { get; set; }

    /// <summary>Never in the compact encoding, even in flexible versions (the client id of request headers).</summary>
    public bool NeverCompact { get; set; }

    /// <summary>The entity type, such as topicName or groupId, or null.</summary>
    public string? Entity { get; set; }

    /// <summary>The struct that <see cref="Type"/> refers to, for a struct or an array of structs.</summary>
    public StructSchema? Struct { get; set; }

    public string PropertyName => char.ToUpperInvariant(Name[0]) + Name.Substring(1);

    public string JsonName => char.ToLowerInvariant(Name[0]) + Name.Substring(1);

    public bool IsTagged => Tag >= 0;

    public bool IsNullable => !Nullable.IsEmpty;

    public bool DefaultsToNull => Default == "null" || Type.Kind == TypeKind.Records;

    /// <summary>Whether the value is allocated on first access. Most lists and structs in a message remain empty.</summary>
    public bool IsLazy => !IsNullable && (Type.Kind is TypeKind.Array or TypeKind.Struct);

    public bool IsErrorCode => Type.Kind == TypeKind.Int16 && Name == "ErrorCode";
}
