using Barnabas.Configuration;
using Barnabas.Registry.Rules;

namespace Barnabas.Registry.Security;

/// <summary>The grants of a file whose lines are <c>PRINCIPAL read|write SUBJECTS</c>. Immutable.</summary>
internal sealed class PermissionsFile(ILookup<string, Grant> grants)
{
    public const string Key = "barnabas.authorization.file";

    /// <exception cref="ConfigException">The file is unreadable or invalid.</exception>
    public static PermissionsFile Load(string path)
    {
        try
        {
            return Parse(TextInput.ReadFile(path).ReplaceLineEndings("\n").Split('\n'));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new ConfigException(Key, path, error.Message);
        }
    }

    /// <exception cref="FormatException">A line is invalid.</exception>
    public static PermissionsFile Parse(IEnumerable<string> lines) =>
        new(
            lines
                .Select((line, index) => (Text: line.Trim(), Number: index + 1))
                .Where(line => line.Text is not ("" or ['#', ..]))
                .Select(line => ParseLine(line.Text, line.Number))
                .ToLookup(entry => entry.Principal, entry => entry.Grant)
        );

    public SubjectAccess AccessOf(string user, IEnumerable<string> roles) =>
        new([.. grants["User:*"], .. grants[$"User:{user}"], .. roles.SelectMany(role => grants[$"Role:{role}"])]);

    private static (string Principal, Grant Grant) ParseLine(string line, int number)
    {
        if (line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is not [var principal, var operation, var subjects])
            throw Invalid("must have three fields, as in 'User:ann write orders-*'");
        if (principal.Split(':', 2) is not (["User", not ""] or ["Role", not ("" or "*")]))
            throw Invalid("must start with User:NAME, User:* or Role:NAME");
        var mayWrite = operation.Equals("write", StringComparison.OrdinalIgnoreCase);
        if (!mayWrite && !operation.Equals("read", StringComparison.OrdinalIgnoreCase))
            throw Invalid("must have the operation read or write");
        return Grant.Parse(subjects, mayWrite) is { } grant
            ? (principal, grant)
            : throw Invalid("must end with a subject, a prefix such as orders-* or :.CONTEXT:*, or *");

        FormatException Invalid(string rule) => new($"Line {number} {rule}.");
    }
}
