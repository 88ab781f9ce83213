using Barnabas.WebConsole.Contracts;
using MudBlazor;

namespace Barnabas.WebConsole.Pages;

/// <summary>The current user's session and permissions.</summary>
internal sealed class SessionState(Api api, ISnackbar messages)
{
    public Session Session { get; set; } = new(null, false, false);

    public bool MayChange => !Session.IsReadOnly;

    /// <summary>Reads a form. If a field is invalid, shows the error in a snackbar and returns null.</summary>
    public T? ReadForm<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (FormatException error)
        {
            messages.Add(error.Message, Severity.Error);
            return null;
        }
    }

    /// <summary>Runs an API call and shows its outcome in a snackbar.</summary>
    /// <param name="what">The call. It returns an error message, or null on success.</param>
    /// <param name="done">The success message.</param>
    public async Task<bool> TryAsync(Func<Api, Task<string?>> what, string done)
    {
        var failure = await what(api);
        messages.Add(failure ?? done, failure is null ? Severity.Success : Severity.Error);
        return failure is null;
    }
}
