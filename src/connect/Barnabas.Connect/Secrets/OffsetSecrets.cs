using System.Text.RegularExpressions;
using Barnabas.Connect.Errors;

namespace Barnabas.Connect.Secrets;

/// <summary>Where a value is replaced by its reference. References of every scope are resolved.</summary>
internal enum ReferenceScope
{
    /// <summary>
    /// The value is never replaced; existing references to it are only resolved. Used for a literal credential, which may have been a variable when the offset
    /// was stored.
    /// </summary>
    Decoding,

    /// <summary>
    /// The value is replaced only in REST responses. Used for a variable that is not a credential, because the stored offset must not change when that variable
    /// changes.
    /// </summary>
    Display,

    /// <summary>The value is replaced in REST responses and in the offset store. Used for a credential that comes from a variable.</summary>
    Storage,
}

/// <summary>A configuration secret that source offsets store as a placeholder.</summary>
/// <param name="Name">A password setting, <c>setting#parameter</c> for a credential inside a setting, or a variable without its braces.</param>
/// <param name="Value">Its current value.</param>
/// <param name="IsUnique">Whether the value is recognizable outside the position of a credential.</param>
/// <param name="Scope">Where the value is replaced.</param>
internal sealed record SecretReference(string Name, string Value, bool IsUnique, ReferenceScope Scope);

/// <summary>
/// Replaces credentials in the string fields of source offsets with references to the connector's configuration. An offset such as a next-page URL then stays
/// valid when the credential is rotated. For example: <c>[template]https://host/?api_key=${url#api_key}</c>. References are resolved only in strings with the
/// <c>[template]</c> prefix. In such a string, <c>$%{name}</c> is a URL-encoded value. A literal dollar sign is escaped as <c>$$</c>, so that a server cannot
/// inject a reference. Immutable.
/// </summary>
internal sealed partial class OffsetSecrets(IReadOnlyList<SecretReference> references)
{
    private const string Prefix = "[template]";

    private readonly SecretMask _stored = MaskOf(references.Where(reference => reference.Scope == ReferenceScope.Storage));
    private readonly SecretMask _displayed = MaskOf(references.Where(reference => reference.Scope != ReferenceScope.Decoding));

    /// <summary>Whether <see cref="Encode"/> or <see cref="Decode"/> could change a field of a serialized offset.</summary>
    public bool MayChange(ReadOnlySpan<byte> offset) => !_stored.IsEmpty || offset.IndexOf("[template]"u8) >= 0;

    /// <summary>Converts an offset field to its stored form by replacing credentials with references.</summary>
    public string Encode(string text) => Apply(_stored, text);

    /// <summary>Converts a stored offset field to the form that the REST API shows. <see cref="Decode"/> accepts that form too.</summary>
    public string Display(string stored) =>
        !stored.StartsWith(Prefix, StringComparison.Ordinal) || Token().Matches(stored).All(token => token.Value == "$$" || ValueOf(token) is not null)
            ? Apply(_displayed, Decode(stored))
            : stored;

    /// <summary>Converts a stored offset field to the form that the connector uses, by replacing references with their current values.</summary>
    /// <exception cref="ConnectException">The configuration has no value for a reference.</exception>
    public string Decode(string stored) => stored.StartsWith(Prefix, StringComparison.Ordinal) ? Token().Replace(stored[Prefix.Length..], Resolve) : stored;

    private static string Apply(SecretMask mask, string text)
    {
        var escaped = Escape(text);
        var template = mask.Apply(escaped);
        return template != escaped || text.StartsWith(Prefix, StringComparison.Ordinal) ? Prefix + template : text;
    }

    private static string Escape(string text) => text.Replace("$", "$$", StringComparison.Ordinal);

    private static string UrlEncode(string value) => Uri.EscapeDataString(Uri.UnescapeDataString(value));

    private static SecretMask MaskOf(IEnumerable<SecretReference> references) =>
        new(
            from reference in references
            where reference.Value.Length >= SecretPatterns.MinLength && !reference.Name.Contains('}', StringComparison.Ordinal)
            from secret in (Secret[])[new(Escape(reference.Value), $"${{{reference.Name}}}"), new(UrlEncode(reference.Value), $"$%{{{reference.Name}}}")]
            select secret with
            {
                IsCredentialOnly = !reference.IsUnique,
            },
            StringComparison.Ordinal
        );

    private string? ValueOf(Match token) => references.FirstOrDefault(reference => reference.Name == token.Groups["name"].Value)?.Value;

    private string Resolve(Match token)
    {
        if (token.Value == "$$")
            return "$";
        var value = ValueOf(token)
            ?? throw new ConnectException(
                $"A source offset refers to {token.Value}, which the connector's configuration does not contain. "
                    + "Restore that setting, or stop the connector and correct the offset with PATCH /connectors/NAME/offsets."
            );
        return token.Value[1] == '%' ? UrlEncode(value) : value;
    }

    [GeneratedRegex(@"\$(\$|%?\{(?<name>[^}]*)\})", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex Token();
}
