using Barnabas.Client.Networking;

namespace Barnabas.Client.Tests.Networking;

public sealed class SessionEpochTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(int.MaxValue - 1, int.MaxValue)]
    [InlineData(int.MaxValue, 1)]
    public void Next_never_returns_an_epoch_that_opens_or_closes_a_session(int epoch, int next) => Assert.Equal(next, SessionEpoch.Next(epoch));
}
