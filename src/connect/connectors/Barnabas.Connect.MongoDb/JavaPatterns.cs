using System.Text.RegularExpressions;
using Barnabas.Configuration.Validation;

namespace Barnabas.Connect.MongoDb;

/// <summary>Compiles the Java regular expressions of settings.</summary>
internal static class JavaPatterns
{
    /// <summary>Returns an expression that matches anywhere in a text, as Java's <c>find</c> does.</summary>
    /// <exception cref="Configuration.ConfigException">The pattern is invalid.</exception>
    public static Regex Anywhere(string key, string pattern)
    {
        // The translation from Java's syntax is only public with anchors around it.
        var whole = JavaPatternValidator.Whole(key, pattern);
        return new Regex(whole.ToString()[@"\A".Length..^@"\z".Length], whole.Options, whole.MatchTimeout);
    }
}
