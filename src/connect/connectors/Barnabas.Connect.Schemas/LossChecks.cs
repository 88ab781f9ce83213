using System.Text;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas;

/// <summary>Checks, shared by all formats, that reject a value which a conversion would drop or change.</summary>
internal static class LossChecks
{
    public const string IgnoreUndeclaredKey = "ignore.undeclared.fields";

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static DataException Undeclared(string name) =>
        new(
            $"The registered schema does not declare the field '{Barnabas.Schemas.SchemaJson.Abbreviate(name)}'. "
                + $"Declare it, or set the converter's {IgnoreUndeclaredKey}=true to drop its value."
        );

    /// <summary>Rejects a struct that has a value in a field which the registered schema lacks.</summary>
    public static void RequireUnset(Struct record, List<Field> undeclared, bool replacesNull)
    {
        foreach (var field in undeclared)
        {
            if (record.Get(field, replacesNull) is not null)
                throw Undeclared(field.Name);
        }
    }

    public static void AddUnique(this Dictionary<object, object?> map, object? key, object? value)
    {
        if (!map.TryAdd(key ?? throw new DataException("A map's key is null."), value))
            throw new DataException("Two entries have the same key, which a Connect map cannot represent.");
    }

    /// <summary>Returns the text if UTF-8 can encode it.</summary>
    public static string RequireUnicode(string text)
    {
        try
        {
            _ = StrictUtf8.GetByteCount(text);
            return text;
        }
        catch (EncoderFallbackException error)
        {
            throw new DataException("The string contains an unpaired surrogate, which UTF-8 cannot encode.", error);
        }
    }
}
