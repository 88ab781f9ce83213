namespace Barnabas.Connect.Plugins;

/// <summary>Disposes converters, transforms and predicates. Runs plugin code, so it must be called on a plugin thread.</summary>
internal static class PluginDisposal
{
    /// <summary>Disposes each disposable instance once, and passes the class name and the exception of each failure to <paramref name="failed"/>.</summary>
    public static async Task DisposeAsync(IEnumerable<object> plugins, Action<string, Exception> failed)
    {
        foreach (var plugin in plugins.Distinct(ReferenceEqualityComparer.Instance))
        {
            try
            {
                if (plugin is IAsyncDisposable asynchronous)
                    await asynchronous.DisposeAsync();
                else
                    (plugin as IDisposable)?.Dispose();
            }
            catch (Exception error)
            {
                failed(plugin!.GetType().FullName!, error);
            }
        }
    }

    /// <summary>
    /// Disposes instances that never processed a record, after a validation or a failed configuration. Does not wait for the disposal. Disposal errors are
    /// ignored, so that they do not hide the caller's own result.
    /// </summary>
    public static void Discard(params IEnumerable<object> plugins) => _ = DisposeAsync(plugins, static (_, _) => { });
}
