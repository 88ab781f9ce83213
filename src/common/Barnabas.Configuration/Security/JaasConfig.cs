using System.Text;

namespace Barnabas.Configuration.Security;

/// <summary>Reads JAAS notation: the value of <c>sasl.jaas.config</c>, and login files with their contexts.</summary>
public static class JaasConfig
{
    private static readonly string[] Flags = ["required", "requisite", "sufficient", "optional"];

    /// <summary>Reads the value of a <c>sasl.jaas.config</c>: exactly one login module. As in Apache Kafka, <c>${property}</c> is not expanded.</summary>
    /// <exception cref="ConfigException">The text is malformed, has none or several modules, or names a module that the process does not allow.</exception>
    public static JaasEntry ParseSingle(string key, string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        var tokens = new JaasTokens(key, text);
        var entry = ReadEntry(tokens, systemProperties: null);
        if (!tokens.IsAtEnd)
            throw new ConfigException($"JAAS config property {key} contains several login modules, should be 1 module");
        LoginModulePolicy.OfProcess.Check(entry);
        return entry;
    }

    /// <summary>Reads a login file: login modules by context, as <c>KafkaServer { ... };</c>. <c>${property}</c> is not expanded.</summary>
    /// <exception cref="ConfigException">The text is malformed.</exception>
    public static IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> ParseFile(string name, string text) => ParseFile(name, text, systemProperties: null);

    /// <summary>Reads a login file and expands <c>${property}</c> and <c>${/}</c> in option values, as Java does.</summary>
    /// <param name="name">The name of the file, for error messages.</param>
    /// <param name="text">Its text.</param>
    /// <param name="systemProperties">Returns a system property, or null if it is undefined. If the function is null, nothing is expanded.</param>
    /// <exception cref="ConfigException">The text is malformed, or uses an undefined property.</exception>
    internal static IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> ParseFile(string name, string text, Func<string, string?>? systemProperties)
    {
        ArgumentNullException.ThrowIfNull(text);
        var contexts = new Dictionary<string, IReadOnlyList<JaasEntry>>(StringComparer.Ordinal);
        var tokens = new JaasTokens(name, text);
        while (!tokens.IsAtEnd)
        {
            var context = tokens.Next("a section name");
            tokens.Expect("{");
            List<JaasEntry> entries = [];
            while (!tokens.TryTake("}"))
                entries.Add(ReadEntry(tokens, systemProperties));
            tokens.Expect(";");
            if (!contexts.TryAdd(context, entries))
                throw tokens.Malformed($"Can not specify multiple entries for {context}");
        }
        return contexts;
    }

    private static JaasEntry ReadEntry(JaasTokens tokens, Func<string, string?>? systemProperties)
    {
        var module = tokens.Next("a login module");

        // After a stray semicolon, the supposed module name is the rest of a password.
        var flag = $"login module control flag{(module.EndsWith("LoginModule", StringComparison.Ordinal) ? $" of {module}" : "")}";
        if (!Flags.Contains(tokens.Next($"the {flag}"), StringComparer.OrdinalIgnoreCase))
            throw tokens.Malformed($"{flag} is not specified");
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        while (!tokens.TryTake(";"))
        {
            var option = tokens.Next("an option name or ';'");
            tokens.Expect("=");
            var value = tokens.Next("an option value");
            options[option] = systemProperties is null ? value : Expand(tokens, option, value, systemProperties);
        }
        return new JaasEntry(module, options);
    }

    private static string Expand(JaasTokens tokens, string option, string value, Func<string, string?> systemProperties)
    {
        var expanded = new StringBuilder();
        var at = 0;
        while (value.IndexOf("${", at, StringComparison.Ordinal) is >= 0 and var begin)
        {
            // Java leaves ${{...}} and an unterminated ${ unchanged.
            var isLiteral = value.AsSpan(begin).StartsWith("${{");
            var end = value.IndexOf(isLiteral ? "}}" : "}", begin, StringComparison.Ordinal);
            if (end < 0)
                break;
            var property = value[(begin + 2)..end];
            expanded.Append(value, at, begin - at);
            at = end + (isLiteral ? 2 : 1);
            expanded.Append(
                isLiteral ? value[begin..at]
                : property == "/" ? Path.DirectorySeparatorChar.ToString()
                : systemProperties(property)
                    ?? throw tokens.Malformed($"unable to expand property {property} in option {option}; define it with -D in KAFKA_OPTS")
            );
        }
        expanded.Append(value, at, value.Length - at);
        return expanded.Length > 0 || value.Length == 0 ? expanded.ToString() : throw tokens.Malformed($"option {option} expanded to an empty value");
    }
}
