namespace Barnabas.Registry.State;

/// <summary>Subjects of the form <c>:.context:name</c>. Each context has its own IDs. Subjects in the default context have no prefix.</summary>
internal static class SubjectNames
{
    public const string DefaultContext = ".";
    public const string AnyContext = ":*:";

    private const int MaxLength = 2048;

    public static string ContextOf(string subject) => Split(subject).Context;

    public static (string Context, string Name) Split(string subject) =>
        !IsQualified(subject) ? (DefaultContext, subject)
        : subject.IndexOf(':', 1) is > 0 and var end ? (subject[1..end], subject[(end + 1)..])
        : (subject[1..], "");

    /// <summary>Returns the stored form of a subject, which belongs to the given context unless it names its own.</summary>
    public static string Qualify(string context, string subject)
    {
        if (IsQualified(subject))
            (context, subject) = Split(subject);
        return context == DefaultContext ? subject : $":{context}:{subject}";
    }

    /// <summary>Like <see cref="Qualify"/>, but also names the default context, so that the result identifies the same subject in every context.</summary>
    public static string QualifyFully(string context, string subject) => IsQualified(subject) ? subject : $":{context}:{subject}";

    public static bool HasPrefix(string subject, string prefix)
    {
        var (context, name) = Split(subject);
        var wanted = prefix.StartsWith(AnyContext, StringComparison.Ordinal) ? (Context: context, Name: prefix[AnyContext.Length..]) : Split(prefix);
        return context == wanted.Context && name.StartsWith(wanted.Name, StringComparison.Ordinal);
    }

    /// <summary>Checks a subject that is about to be stored.</summary>
    public static void Validate(string subject)
    {
        if (subject.Length > MaxLength || subject.Any(char.IsControl))
            throw RegistryException.InvalidSubject($"it must have at most {MaxLength} characters, and no control characters.");
        if (Split(subject).Name is "__GLOBAL" or "__EMPTY" || subject.StartsWith(AnyContext, StringComparison.Ordinal))
            throw RegistryException.InvalidSubject($"'{subject}' is reserved.");
    }

    private static bool IsQualified(string subject) => subject.StartsWith(":.", StringComparison.Ordinal);
}
