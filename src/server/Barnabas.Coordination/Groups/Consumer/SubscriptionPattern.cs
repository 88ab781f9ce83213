using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Barnabas.Protocol;

namespace Barnabas.Coordination.Groups.Consumer;

/// <summary>
/// Evaluates regex subscriptions. Kafka uses RE2, which matches in linear time. The .NET non-backtracking engine gives the same guarantee and rejects the same
/// constructs.
/// </summary>
internal static class SubscriptionPattern
{
    private const RegexOptions Options = RegexOptions.NonBacktracking | RegexOptions.CultureInvariant;

    /// <exception cref="KafkaException">INVALID_REGULAR_EXPRESSION.</exception>
    public static void Validate(string pattern) => Compile(pattern);

    /// <summary>Returns the topics whose entire name matches the pattern and that pass the visibility filter.</summary>
    /// <exception cref="KafkaException">INVALID_REGULAR_EXPRESSION.</exception>
    public static ImmutableSortedSet<string> Match(string pattern, IGroupTopics topics, Func<string, bool> isVisible)
    {
        var regex = Compile(pattern);
        return topics.Names.Where(name => regex.IsMatch(name) && isVisible(name)).ToImmutableSortedSet(StringComparer.Ordinal);
    }

    private static Regex Compile(string pattern)
    {
        try
        {
            return new Regex($@"\A(?:{pattern})\z", Options);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new KafkaException(ErrorCode.InvalidRegularExpression, $"SubscribedTopicRegex `{pattern}` is not a valid regular expression: {e.Message}.");
        }
    }
}
