using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Serialization;

/// <summary>The members of a type that requires none. Any object would match, so a record must have one of them or be empty. Thread-safe.</summary>
internal sealed class OptionalMembers(JsonTypeInfo type)
{
    private const int StackChars = 128;

    private readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _names = type
        .Properties.Select(static property => property.Name)
        .ToHashSet(StringComparer.OrdinalIgnoreCase)
        .GetAlternateLookup<ReadOnlySpan<char>>();

    private readonly JsonReaderOptions _options = new()
    {
        AllowTrailingCommas = type.Options.AllowTrailingCommas,
        CommentHandling = type.Options.ReadCommentHandling,
        MaxDepth = type.Options.MaxDepth,
    };

    /// <summary>Returns null if the type has its own rule for unrelated objects.</summary>
    /// <param name="type">The metadata of a complete <see cref="JsonShape"/>, which has each spelling of an optional member.</param>
    public static OptionalMembers? Of(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, UnmappedMemberHandling: null, PolymorphismOptions: null }
        && type.Properties.Any(RoundTripCheck.IsRead)
        && !type.Properties.Any(static property => property.IsRequired || property.IsExtensionData)
            ? new(type)
            : null;

    /// <summary>Checks valid JSON. It usually reads only the first name.</summary>
    /// <exception cref="SerializationException">The object has only unknown members.</exception>
    public void RequireAny(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, _options);
        Span<char> stack = stackalloc char[StackChars];
        var hasMembers = false;
        for (reader.Read(); reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.Skip())
        {
            if (_names.Contains(reader.ValueSpan.Length <= StackChars ? stack[..reader.CopyString(stack)] : reader.GetString().AsSpan()))
                return;
            hasMembers = true;
        }

        if (hasMembers)
            throw new SerializationException(
                $"Cannot read JSON as {RoundTripCheck.NameOf(type.Type)}: it has only unknown members. "
                    + "To read such a record as an empty value, add [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)] to the type."
            );
    }
}
