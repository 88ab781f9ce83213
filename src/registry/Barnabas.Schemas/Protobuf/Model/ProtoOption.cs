using System.Text;

namespace Barnabas.Schemas.Protobuf;

/// <summary>An option, or a field in an option's value. The name of an extension is in parentheses: <c>(a.b).c</c> has two path segments.</summary>
internal sealed record ProtoOption(string[] Path, OptionValue Value)
{
    public string Name => string.Join('.', Path);
}

internal closed record OptionValue
{
    /// <summary>A number or an identifier.</summary>
    public sealed record Literal(string Text) : OptionValue;

    public sealed record Quoted(byte[] Bytes) : OptionValue
    {
        public Quoted(string text)
            : this(Encoding.UTF8.GetBytes(text)) { }

        public string Text => Encoding.UTF8.GetString(Bytes);
    }

    public sealed record Aggregate(IReadOnlyList<ProtoOption> Fields) : OptionValue;

    public sealed record Sequence(IReadOnlyList<OptionValue> Items) : OptionValue;
}
