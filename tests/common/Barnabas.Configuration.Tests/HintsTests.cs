namespace Barnabas.Configuration.Tests;

public sealed class HintsTests
{
    [Fact]
    public void No_entry_is_hidden_by_an_earlier_one() => Assert.All(Hints.Table, entry => Assert.Equal(entry.Hint, Hints.For(string.Join('|', entry.Texts))));
}
