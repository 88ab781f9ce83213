using System.Globalization;

namespace Barnabas.Interop.Tests;

/// <summary>Runs the soak test for two minutes, or for BARNABAS_SOAK_SECONDS. Running <c>bench/soak.sh</c> directly takes an hour.</summary>
[Collection(Alone.Name)]
public sealed class SoakTests
{
    private const int DefaultSeconds = 120;

    [Fact]
    public async Task Memory_and_handles_stay_flat_under_load_of_every_kind()
    {
        var seconds = Environment.GetEnvironmentVariable("BARNABAS_SOAK_SECONDS") is { Length: > 0 } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : DefaultSeconds;
        var result = await Command.RunAsync(
            "bash",
            [Path.Combine(Distribution.Checkout, "bench", "soak.sh"), $"{seconds}"],
            timeout: TimeSpan.FromSeconds(seconds + 120)
        );
        Assert.Contains($"flat for {seconds} s", result.EnsureSuccess().Output, StringComparison.Ordinal);
    }
}
