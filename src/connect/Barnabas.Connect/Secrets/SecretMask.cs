using System.Text;

namespace Barnabas.Connect.Secrets;

/// <summary>A text that must not be shown, and the text to show instead.</summary>
/// <param name="Text">The secret.</param>
/// <param name="Replacement">The variable that it came from, or a placeholder.</param>
internal sealed record Secret(string Text, string Replacement)
{
    /// <summary>The minimum length at which a string is unlikely to occur by coincidence.</summary>
    public const int DistinctiveLength = 8;

    private const int LongWordLength = 12;

    /// <summary>Whether the secret is masked only if it appears as a whole word, because it could also be part of an unrelated word.</summary>
    public bool IsWord { get; init; } = Text.Length < DistinctiveLength || IsOrdinaryWord(Text);

    /// <summary>Whether the secret is masked only if it appears in the position of a credential, such as <c>user:TEXT@host</c> or <c>token=TEXT</c>.</summary>
    public bool IsCredentialOnly { get; init; }

    /// <summary>Whether a prefix of the secret followed by an ellipsis also matches, because a message may quote a truncated value.</summary>
    public bool MayBeTruncated { get; init; }

    /// <summary>Whether a text could be an ordinary word of a message.</summary>
    public static bool IsOrdinaryWord(string text) => text.Length < LongWordLength && text.All(char.IsLetter);
}

/// <summary>Replaces known secrets in text, the longest first. Immutable.</summary>
/// <param name="secrets">The secrets. If a text occurs twice, its first replacement is used.</param>
/// <param name="comparison">How secrets are matched. Ordinary words are always case-sensitive.</param>
internal sealed class SecretMask(IEnumerable<Secret> secrets, StringComparison comparison = StringComparison.OrdinalIgnoreCase)
{
    private const string Ellipsis = "...";

    private readonly Secret[] _secrets =
    [
        .. secrets.Where(secret => secret.Text.Length > 0).DistinctBy(secret => secret.Text).OrderByDescending(secret => secret.Text.Length),
    ];

    /// <summary>Whether there is nothing to replace.</summary>
    public bool IsEmpty => _secrets.Length == 0;

    /// <summary>Creates a mask that combines the secrets of this mask and another.</summary>
    public SecretMask With(SecretMask other) => new(_secrets.Concat(other._secrets), comparison);

    /// <summary>Returns the text with its secrets replaced. Replacements are not searched again.</summary>
    public string Apply(string text)
    {
        bool[]? covered = null;
        var matches = new List<(int Start, int Length, Secret Secret)>();
        foreach (var secret in _secrets)
        {
            var rule = Secret.IsOrdinaryWord(secret.Text) ? StringComparison.Ordinal : comparison;
            for (var at = text.IndexOf(secret.Text, rule); at >= 0; at = text.IndexOf(secret.Text, at + 1, rule))
            {
                if (secret.IsWord && !IsWholeWord(text, at, secret.Text.Length))
                    continue;
                if (secret.IsCredentialOnly && !SecretPatterns.IsCredentialAt(text, at, secret.Text.Length))
                    continue;
                Add(at, secret.Text.Length, secret);
            }

            if (!secret.MayBeTruncated)
                continue;
            foreach (var (start, length) in TruncatedMatches(text, secret.Text, rule))
                Add(start, length, secret);
        }

        if (matches.Count == 0)
            return text;
        var masked = new StringBuilder();
        var end = 0;
        foreach (var (start, length, secret) in matches.OrderBy(match => match.Start))
        {
            masked.Append(text, end, start - end).Append(secret.Replacement);
            end = start + length;
        }

        return masked.Append(text, end, text.Length - end).ToString();

        void Add(int start, int length, Secret secret)
        {
            var range = (covered ??= new bool[text.Length]).AsSpan(start, length);
            if (range.Contains(true))
                return;
            range.Fill(true);
            matches.Add((start, length, secret));
        }
    }

    /// <summary>Returns the exception itself if its text has no secret, otherwise a masked copy for logs and traces.</summary>
    public Exception Apply(Exception error)
    {
        if (IsEmpty)
            return error;
        var trace = error.ToString();
        var masked = Apply(trace);
        return masked == trace ? error : new RewrittenException(Apply(error.Message), masked);
    }

    private static IEnumerable<(int Start, int Length)> TruncatedMatches(string text, string secret, StringComparison rule)
    {
        for (var end = text.IndexOf(Ellipsis, StringComparison.Ordinal); end >= 0; end = text.IndexOf(Ellipsis, end + 1, StringComparison.Ordinal))
        {
            var length = Math.Min(end, secret.Length - 1);
            while (length >= SecretPatterns.MinLength && string.Compare(text, end - length, secret, 0, length, rule) != 0)
                length--;
            if (length >= SecretPatterns.MinLength)
                yield return (end - length, length);
        }
    }

    private static bool IsWholeWord(string text, int start, int length) =>
        (start == 0 || !char.IsLetterOrDigit(text[start - 1])) && (start + length == text.Length || !char.IsLetterOrDigit(text[start + length]));
}

/// <summary>Carries the edited message and trace of another exception, without a reference to the original. Reported, never thrown.</summary>
internal sealed class RewrittenException(string message, string trace) : Exception(message)
{
    /// <inheritdoc/>
    public override string ToString() => trace;
}
