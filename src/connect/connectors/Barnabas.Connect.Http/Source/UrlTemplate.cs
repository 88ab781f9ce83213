using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;

namespace Barnabas.Connect.Http.Source;

/// <summary>
/// A template in which <c>${offset}</c> is the current offset and any other <c>{Name}</c> or <c>${name}</c> is the entity, as in
/// <c>http://host/{DeviceId}/</c>.
/// </summary>
internal sealed partial class UrlTemplate(string text)
{
    public static ConfigValidator Validator { get; } = new UrlValidator();

    /// <summary>The template as it was given.</summary>
    public string Text => text;

    public bool HasEntity => Place().Matches(text).Any(match => !IsOffset(match));

    public bool HasOffset => Place().Matches(text).Any(IsOffset);

    /// <summary>Replaces the placeholders, escaping the values if the template is a URL.</summary>
    public string Fill(string entity, string offset, bool isUrl) => Fill(entity, offset, (value, _) => isUrl ? Uri.EscapeDataString(value) : value);

    /// <summary>Replaces the placeholders. <paramref name="escape"/> receives each value and the position of its placeholder.</summary>
    public string Fill(string entity, string offset, Func<string, int, string> escape) =>
        Place().Replace(text, match => escape(IsOffset(match) ? offset : entity, match.Index));

    private static bool IsOffset(Match match) => match.Value == "${offset}";

    [GeneratedRegex(@"\$?\{[A-Za-z0-9_.-]+\}", RegexOptions.CultureInvariant)]
    private static partial Regex Place();

    private sealed class UrlValidator : ConfigValidator
    {
        public override void EnsureValid(string name, object? value)
        {
            var filled = new UrlTemplate((string?)value ?? "").Fill("1", "1", isUrl: true);
            if (!Uri.TryCreate(filled, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
                throw new ConfigException(name, ConfigValue.Hidden, "must be an http or https URL");
        }

        public override string Describe() => "an http or https URL";
    }
}
