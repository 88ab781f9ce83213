namespace Barnabas.Architecture.Tests;

public sealed class FreePortsTests
{
    // An unbound port may belong to a server that is starting, or that a test will restart.
    [Fact]
    public void Next_does_not_return_a_port_twice_even_if_it_is_unbound()
    {
        var ports = Enumerable.Range(0, 60).SelectMany(_ => Enumerable.Range(FreePorts.Next(pairs: 2), 4)).ToList();

        Assert.Distinct(ports);
    }
}
