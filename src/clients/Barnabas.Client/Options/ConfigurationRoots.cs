using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;

namespace Barnabas.Client.Options;

/// <summary>Finds the root of a configuration section, which lists the providers in order of precedence. A section does not expose its root publicly.</summary>
internal static class ConfigurationRoots
{
    private const string SectionType = "Microsoft.Extensions.Configuration.ConfigurationSection";

    /// <summary>Returns the configuration root, or null if the section is not an instance of .NET's built-in section class.</summary>
    public static IConfigurationRoot? Of(IConfiguration configuration)
    {
        if (configuration is IConfigurationRoot root)
            return root;
        try
        {
            return configuration.GetType().FullName == SectionType ? RootField(configuration) : null;
        }
        catch (MissingFieldException)
        {
            // A later framework version may rename the field. Without the root, two spellings with different values are reported as a conflict.
            return null;
        }
    }

    /// <summary>The position of the last provider that has a value at a path; -1 if it is unknown.</summary>
    public static int PrecedenceOf(IConfigurationRoot? root, string path) =>
        root?.Providers.ToList().FindLastIndex(provider => provider.TryGet(path, out _)) ?? -1;

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_root")]
    private static extern ref IConfigurationRoot RootField([UnsafeAccessorType(SectionType + ", Microsoft.Extensions.Configuration")] object section);
}
