using System.Buffers;

namespace Barnabas.Client;

/// <summary>Kafka's rules for topic names.</summary>
internal static class TopicNameRules
{
    private const int MaxLength = 249;
    private static readonly SearchValues<char> Characters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    public static bool IsValid(string name) => name.Length is > 0 and <= MaxLength && name is not ("." or "..") && !name.AsSpan().ContainsAnyExcept(Characters);

    /// <summary>Replaces each character that a topic name must not contain with an underscore.</summary>
    public static string Sanitize(string text) => string.Concat(text.Select(static character => Characters.Contains(character) ? character : '_'));
}
