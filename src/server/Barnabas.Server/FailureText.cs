namespace Barnabas.Server;

/// <summary>Describes the failure of a node in one line that ends with the root cause.</summary>
internal static class FailureText
{
    /// <summary>Joins the messages of an exception and its inner exceptions, without those that an outer message already contains.</summary>
    public static string Of(Exception error)
    {
        var text = "";
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is not AggregateException { InnerException: not null } && !text.Contains(cause.Message.TrimEnd('.'), StringComparison.Ordinal))
                text = text.Length == 0 ? cause.Message : $"{text.TrimEnd('.')}: {cause.Message}";
        }
        return text;
    }
}
