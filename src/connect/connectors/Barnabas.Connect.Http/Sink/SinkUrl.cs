using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Http.Sink;

/// <summary>A URL with <c>${topic}</c> and <c>${key}</c>.</summary>
internal static partial class SinkUrl
{
    public static ConfigValidator Validator { get; } = new UrlValidator();

    /// <summary>Builds the URL for a record, escaping the topic and key.</summary>
    /// <exception cref="DataException">The topic or key makes the URL invalid or points it at another resource.</exception>
    public static Uri For(string template, SinkRecord record, HttpMethod method)
    {
        var key = record.Key switch
        {
            null => "",
            byte[] bytes => Convert.ToHexStringLower(bytes),
            { } other => ValueText.Of(other),
        };
        if (key.Length == 0 && NeedsKey(template, method))
            throw new DataException($"Its key is null or empty, so the {method} request could affect the whole collection.");
        var filled = Fill(template, record.Topic, key);
        // A dot segment cannot be escaped: every server resolves it as a relative path.
        if (filled != template && DotStep().IsMatch(filled) && !DotStep().IsMatch(template))
            throw new DataException($"The key '{key}' would cause a path traversal in the URL.");
        return Uri.TryCreate(filled, UriKind.Absolute, out var url)
            ? url
            : throw new DataException($"The topic {record.Topic} and the key '{key}' produce an invalid URL.");
    }

    public static bool HasKey(string template) => template.Contains("${key}", StringComparison.Ordinal);

    // A POST to a collection only adds an item.
    private static bool NeedsKey(string template, HttpMethod method) =>
        method != HttpMethod.Post && HasKey(method == HttpMethod.Delete ? template : template.Split('?')[0]);

    private static string Fill(string template, string topic, string key) =>
        Place().Replace(template, match => Uri.EscapeDataString(match.Value == "${topic}" ? topic : key));

    [GeneratedRegex(@"\$\{(topic|key)\}", RegexOptions.CultureInvariant)]
    private static partial Regex Place();

    [GeneratedRegex(@"^[^?#]*/\.\.?(/|\?|#|$)", RegexOptions.CultureInvariant)]
    private static partial Regex DotStep();

    private sealed class UrlValidator : ConfigValidator
    {
        public override void EnsureValid(string name, object? value)
        {
            if (!Uri.TryCreate(Fill((string?)value ?? "", "t", "k"), UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
                throw new ConfigException(name, ConfigValue.Hidden, "must be an http or https URL");
        }

        public override string Describe() => "an http or https URL";
    }
}
