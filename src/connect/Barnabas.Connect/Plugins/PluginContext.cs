using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.Loader;

namespace Barnabas.Connect.Plugins;

/// <summary>
/// The assembly load context of one plugin. The plugin uses its own versions of the libraries that it ships. Assemblies whose types appear in the plugin API
/// are shared with the worker.
/// </summary>
internal sealed class PluginContext(string assembly) : AssemblyLoadContext(Path.GetFileNameWithoutExtension(assembly))
{
    /// <summary>The assembly that defines the JDBC dialect API.</summary>
    public const string JdbcAssembly = "Barnabas.Connect.Jdbc";

    private readonly AssemblyDependencyResolver _resolver = new(assembly);
    private readonly string _folder = Path.GetDirectoryName(assembly)!;

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Plugins are loaded at run time and are not trimmed.")]
    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (IsShared(assemblyName.Name!) || (assemblyName.Name == JdbcAssembly && IsInWorker(assemblyName)))
            return null;
        var path = _resolver.ResolveAssemblyToPath(assemblyName) ?? Path.Combine(_folder, assemblyName.Name + ".dll");
        return System.IO.File.Exists(path) ? LoadFromAssemblyPath(path) : null;
    }

    protected override nint LoadUnmanagedDll(string unmanagedDllName) =>
        _resolver.ResolveUnmanagedDllToPath(unmanagedDllName) is { } path ? LoadUnmanagedDllFromPath(path) : 0;

    private static bool IsShared(string name) =>
        name
            is "Barnabas.Connect"
                or "Barnabas.Configuration"
                or "Barnabas.Protocol"
                or "Barnabas.Client"
                or "Barnabas.Transport"
                or "Microsoft.Extensions.Logging.Abstractions"
                or "System.Diagnostics.DiagnosticSource";

    // An application that embeds a worker may not include the JDBC connector.
    private static bool IsInWorker(AssemblyName name)
    {
        try
        {
            _ = Default.LoadFromAssemblyName(name);
            return true;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }
}
