using Barnabas.Server;

namespace Barnabas.Cli.Tests.Server;

public sealed class FailureTextTests
{
    [Fact]
    public void FailureText_ends_with_the_root_cause_and_omits_duplicate_messages()
    {
        var cause = new IOException("Too many open files.");
        var storage = new InvalidOperationException("Error while opening orders-0: Too many open files", cause);
        var error = new InvalidOperationException("The node cannot follow its metadata log.", new AggregateException(storage));

        Assert.Equal("The node cannot follow its metadata log: Error while opening orders-0: Too many open files", FailureText.Of(error));
        Assert.Equal(cause.Message, FailureText.Of(cause));
    }
}
