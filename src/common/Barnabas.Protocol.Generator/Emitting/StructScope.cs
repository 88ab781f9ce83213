using Barnabas.Protocol.Generator.Schemas;

namespace Barnabas.Protocol.Generator.Emitting;

/// <summary>The message and version context for generating one struct's fields.</summary>
internal sealed class StructScope(MessageSchema message, StructSchema item)
{
    public MessageSchema Message { get; } = message;

    public StructSchema Item { get; } = item;

    public VersionRange Versions => Item.Versions;

    /// <summary>The C# condition that is true if the flexible encoding applies: either a Boolean literal or the local variable <c>flexible</c>.</summary>
    public string Flexible
    {
        get
        {
            var condition = FlexibleCondition;
            return condition is "true" or "false" ? condition : "flexible";
        }
    }

    public string FlexibleCondition => VersionConditions.In(Message.Flexible, Versions);

    public string Compact(FieldSchema field) =>
        field.NeverCompact ? "false"
        : field.IsTagged ? "true"
        : Flexible;

    public string Present(FieldSchema field) => VersionConditions.In(field.Versions, Versions);

    public string Nullable(FieldSchema field) => VersionConditions.In(field.Nullable, field.Versions.Intersect(Versions));

    /// <summary>The qualified class name of the field's struct. A property with the same name could hide the simple name.</summary>
    public string ClassOf(FieldSchema field) => Message.Name + "." + field.Struct!.ClassName;

    public void DeclareFlexible(CodeWriter code)
    {
        if (Flexible == "flexible")
            code.Line("var flexible = " + FlexibleCondition + ";");
    }
}
