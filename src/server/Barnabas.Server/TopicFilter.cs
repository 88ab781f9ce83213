using System.Text.RegularExpressions;
using Barnabas.Configuration.JavaText;

namespace Barnabas.Server;

/// <summary>Selects topics by regular expression. As in Kafka's tools, commas separate alternatives.</summary>
internal sealed class TopicFilter
{
    /// <exception cref="HostException">The text is not a valid regular expression.</exception>
    public TopicFilter(string text)
    {
        Alternatives = text.Trim().Replace(',', '|').Replace(" ", "", StringComparison.Ordinal).Trim('"', '\'');
        try
        {
            Pattern = new JavaRegex(Alternatives).Whole;
        }
        catch (FormatException)
        {
            throw new HostException($"{Alternatives} is an invalid regex.");
        }
    }

    /// <summary>The text, with its commas replaced by vertical bars.</summary>
    public string Alternatives { get; }

    /// <summary>The alternatives as one Java regular expression for a whole name.</summary>
    public string Anchored => $"^(?:{Alternatives})$";

    /// <summary>The regular expression, which matches whole topic names.</summary>
    public Regex Pattern { get; }

    /// <summary>Whether the topic is one of Kafka's internal topics.</summary>
    public static bool IsInternal(string topic) => topic is "__consumer_offsets" or "__transaction_state" or "__share_group_state";

    public bool Allows(string topic, bool excludeInternal) => Pattern.IsMatch(topic) && !(excludeInternal && IsInternal(topic));
}
