namespace Barnabas.Schemas.Protobuf;

/// <summary>The limits that apply to Protobuf in addition to <see cref="SchemaLimits"/>.</summary>
internal static class ProtoLimits
{
    /// <summary>The nesting of message declarations, and of the messages in an option value.</summary>
    public const int MaxNesting = 32;

    /// <summary>The messages, fields, enum values and other declarations of a schema and its references.</summary>
    public const int MaxDeclarations = 200_000;

    /// <summary>The names and values in the options of one file.</summary>
    public const int MaxOptionParts = 400_000;

    public const int MaxNameLength = 1024;

    /// <summary>The total length of the qualified names that linking builds.</summary>
    public const long MaxLinkingWork = 64 << 20;

    /// <summary>The nesting of messages in a record, as in Google's libraries.</summary>
    public const int MaxDataDepth = 100;

    public const int MaxFieldNumber = (1 << 29) - 1;

    public static void CheckDataDepth(int depth)
    {
        if (depth > MaxDataDepth)
            throw new InvalidDataException($"The record is nested more than {MaxDataDepth} levels deep.");
    }
}
