using System.Text;
using FieldKind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Barnabas.Schemas.Protobuf;

internal sealed class ProtoField(ProtoScope parent, string name, int number, TypeReference type) : ProtoElement(parent, name)
{
    public int Number => number;

    public TypeReference Type => type;

    /// <summary><c>optional</c>, <c>required</c>, <c>repeated</c> or null.</summary>
    public string? Label { get; init; }

    public ProtoOneof? Oneof { get; init; }

    public TypeReference? Extendee { get; init; }

    public FieldKind Kind { get; set; }

    public string JsonName => field ??= FindOption("json_name") is OptionValue.Quoted custom ? custom.Text : ToCamelCase(Name);

    /// <summary>The value of the <c>default</c> option, or null.</summary>
    public object? DeclaredDefault { get; set; }

    public ProtoMessage? Message => type.Target as ProtoMessage;

    public ProtoEnum? Enum => type.Target as ProtoEnum;

    public bool IsRepeated => Label == "repeated";

    public bool IsMap => IsRepeated && Message is { IsMapEntry: true };

    public bool IsNumeric => Kind is not (FieldKind.String or FieldKind.Bytes or FieldKind.Message or FieldKind.Group);

    public bool IsRequired { get; private set; }

    /// <summary>Whether an unset field differs from a field that has its default value.</summary>
    public bool HasPresence { get; private set; }

    public bool IsPacked { get; private set; }

    /// <summary>Whether the message is encoded between group tags instead of with a length.</summary>
    public bool IsDelimited { get; private set; }

    public static string ToCamelCase(string name)
    {
        var result = new StringBuilder(name.Length);
        for (var i = 0; i < name.Length; i++)
        {
            if (name[i] != '_')
                result.Append(i > 0 && name[i - 1] == '_' ? char.ToUpperInvariant(name[i]) : name[i]);
        }
        return result.ToString();
    }

    public static string MapEntryName(string fieldName) => ToCamelCase("_" + fieldName) + "Entry";

    /// <summary>Derives presence and encoding from the file's syntax and the resolved options.</summary>
    public void ApplyFeatures()
    {
        var presence = File.IsProto3 && Label is null ? "IMPLICIT" : FindFeature("field_presence");
        IsRequired = Label == "required" || presence == "LEGACY_REQUIRED";
        HasPresence = !IsRepeated && (presence != "IMPLICIT" || Message is not null || Oneof is not null || Extendee is not null);
        var packedByDefault = !File.IsProto2 && FindFeature("repeated_field_encoding") != "EXPANDED";
        IsPacked = IsRepeated && IsNumeric && (FindOption("packed") is null ? packedByDefault : HasFlag("packed"));
        var canBeDelimited = Message is { IsMapEntry: false } && Parent is not ProtoMessage { IsMapEntry: true };
        IsDelimited = Kind == FieldKind.Group || (canBeDelimited && FindFeature("message_encoding") == "DELIMITED");
    }
}
