using System.Runtime.CompilerServices;

namespace Barnabas.Testing.Tests;

/// <summary>
/// Makes hash codes the same in every process. .NET randomizes them per process, and the enumeration order of concurrent and immutable dictionaries depends on
/// them, so a seed would otherwise not reproduce a run.
/// </summary>
internal static class FixedHashes
{
    /// <summary>Sets the hash seeds. It must run before any key that is looked up later is hashed.</summary>
    [ModuleInitializer]
    internal static void Fix()
    {
        SeedOfStrings(null) = 1;
        SeedOfCombinations(default) = 1;
    }

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "<DefaultSeed>k__BackingField")]
    private static extern ref ulong SeedOfStrings([UnsafeAccessorType("System.Marvin, System.Private.CoreLib")] object? marvin);

    [UnsafeAccessor(UnsafeAccessorKind.StaticField, Name = "s_seed")]
    private static extern ref uint SeedOfCombinations(HashCode type);
}
