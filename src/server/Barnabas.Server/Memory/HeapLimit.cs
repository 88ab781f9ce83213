using System.Globalization;
using System.Runtime.CompilerServices;

namespace Barnabas.Server.Memory;

/// <summary>Applies a <c>DOTNET_GCHeapHardLimit</c> with the prefix <c>0x</c>, which the .NET runtime accepts but Native AOT ignores.</summary>
internal static class HeapLimit
{
    public static void Apply(string? value)
    {
        if (
            RuntimeFeature.IsDynamicCodeSupported
            || value is not ['0', 'x' or 'X', .. var digits]
            || !ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var bytes)
            || bytes == 0
        )
            return;
        AppContext.SetData("GCHeapHardLimit", bytes);
        GC.RefreshMemoryLimit();
    }
}
