using Microsoft.AspNetCore.Components;

namespace Barnabas.WebConsole.Pages;

internal static class NavigationExtensions
{
    /// <summary>The last path segment, decoded once. Blazor decodes route parameters twice, which confuses the names <c>a%2Fb</c> and <c>a/b</c>.</summary>
    public static string LastSegment(this NavigationManager navigation) =>
        Uri.UnescapeDataString(navigation.Uri.Split('?', '#')[0].TrimEnd('/').Split('/')[^1]);
}
