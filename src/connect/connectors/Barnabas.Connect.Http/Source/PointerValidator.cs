using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Json.Pointer;

namespace Barnabas.Connect.Http.Source;

/// <summary>Accepts a JSON pointer (RFC 6901), or a list of them.</summary>
internal sealed class PointerValidator : ConfigValidator
{
    public override void EnsureValid(string name, object? value)
    {
        if (!(value as IEnumerable<string> ?? [(string?)value ?? ""]).All(pointer => JsonPointer.TryParse(pointer, out _)))
            throw new ConfigException(name, value, "a JSON pointer must be empty or begin with a slash, and has ~0 in place of ~");
    }

    public override string Describe() => "a JSON pointer, such as /data/items";
}
