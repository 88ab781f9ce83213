using Barnabas.Server.Memory;

namespace Barnabas.Cli.Tests.Server;

public sealed class ServerGarbageCollectorTests
{
    [Theory]
    [InlineData(16, 4, null, true)]
    [InlineData(15, 256, null, false)]
    [InlineData(64, 3, null, false)]
    [InlineData(64, 256, "DOTNET_gcServer", false)]
    [InlineData(64, 256, "COMPlus_gcServer", false)]
    public void Server_GC_is_selected_on_a_large_machine_unless_the_user_has_set_the_mode(int processors, long gibibytes, string? variable, bool expected) =>
        Assert.Equal(expected, ServerGarbageCollector.ShouldSelect(processors, gibibytes << 30, name => name == variable ? "0" : null));
}
