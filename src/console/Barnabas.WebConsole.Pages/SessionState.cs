using Barnabas.WebConsole.Contracts;
using MudBlazor;

namespace Barnabas.WebConsole.Pages;

/// <summary>The current user's session and permissions.</summary>
internal sealed class SessionState(Api api, ISnackbar messages)
{
    public Session Session { get; set; } = new(null, false, false);

    public bool MayChange => !Session.IsReadOnly;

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
