using System.Net;
using System.Text.Json;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Tests;

public sealed class WriteSafetyTests : IAsyncLifetime
{
    private static readonly GroupReset Shift = new(ResetTo.Shift, 1, null, null, IsPreview: true);

    private TestConsole _console = null!;

    public async ValueTask InitializeAsync()
    {
        _console = await TestConsole.StartAsync();
        await _console.ChangeAsync(HttpMethod.Post, "topics", new NewTopicForm("orders", 2, 1, null), ConsoleJson.Default.NewTopicForm);
        for (var count = 0; count < 3; count++)
            await ProduceAsync(0);
        await CommitAsync(0);
    }

    public ValueTask DisposeAsync() => _console.DisposeAsync();

    [Theory]
    [InlineData(ResetTo.Shift, 1)]
    [InlineData(ResetTo.Latest, 3)]
    public async Task Reset_applies_the_preview_despite_new_records_and_repeated_requests(ResetTo to, long expected)
    {
        var reset = Shift with { To = to, Partition = 0 };
        var confirmed = reset with { IsPreview = false, Confirmed = [await ResetAsync(reset)] };
        await ProduceAsync(0);
        await ResetAsync(confirmed);
        await ResetAsync(confirmed);
        Assert.Equal(expected, (await ResetAsync(Shift)).Offset);
    }

    [Fact]
    public async Task Shift_starts_from_an_offset_committed_after_the_last_poll()
    {
        await ResetAsync(Shift);
        await CommitAsync(2);
        Assert.Equal(new ResetRow("orders", 0, 2, 3), await ResetAsync(Shift));
    }

    [Fact]
    public async Task Reset_is_rejected_if_it_cannot_be_applied()
    {
        AssertRejected("no partition 9", await SendAsync(Shift with { Topic = "orders", Partition = 9 }));
        AssertRejected("no matching committed offsets", await SendAsync(Shift with { Partition = 1 }));
        AssertRejected("Cannot shift offset for partition orders-1", await SendAsync(Shift with { Topic = "orders" }));
        AssertRejected("negative", await SendAsync(Shift with { To = ResetTo.Ago, Number = -60_000 }));
        AssertRejected("since the preview", await SendAsync(Shift with { IsPreview = false, Confirmed = [new("orders", 1, 0, 0)] }));
    }

    [Fact]
    public async Task Internal_topics_cannot_be_deleted_purged_or_given_more_partitions()
    {
        const string Path = "topics/__consumer_offsets";
        AssertRejected("internal topic", await DeleteAsync(Path));
        AssertRejected("internal topic", await DeleteAsync($"{Path}/records"));
        AssertRejected("internal topic", await _console.ChangeAsync(HttpMethod.Patch, Path, new TopicChange(60, null), ConsoleJson.Default.TopicChange));
    }

    [Fact]
    public async Task Invalid_writes_are_rejected_with_their_cause()
    {
        AssertRejected("no partition 2", await ProduceAsync(2));
        var compacted = new NewTopicForm("prices", 1, 1, new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        await _console.ChangeAsync(HttpMethod.Post, "topics", compacted, ConsoleJson.Default.NewTopicForm);
        AssertRejected("cleanup.policy", await DeleteAsync("topics/prices/records"));
        AssertRejected("space", await _console.ChangeAsync(HttpMethod.Post, "access/users", new NewUser("bob ", "secret"), ConsoleJson.Default.NewUser));
        var acl = new AclRow("User: bob", "*", "DENY", "READ", "TOPIC", "orders", "LITERAL");
        AssertRejected("space", await _console.ChangeAsync(HttpMethod.Post, "access/acls", acl, ConsoleJson.Default.AclRow));
        AssertRejected("one ACL", await _console.ChangeAsync(HttpMethod.Delete, "access/acls", acl with { Operation = "ANY" }, ConsoleJson.Default.AclRow));
    }

    [Fact]
    public async Task Acls_that_cannot_match_a_request_are_rejected()
    {
        var deny = new AclRow("User:bob", "*", "DENY", "READ", "TOPIC", "orders", "LITERAL");
        (string Cause, AclRow Acl)[] cases =
        [
            ("case-sensitive", deny with { Principal = "user:bob" }),
            ("each principal", deny with { Principal = "User:bob, User:eve" }),
            ("invisible", deny with { Principal = "User:bob\u200B" }),
            ("No topic", deny with { ResourceName = "*-prod" }),
            ("No topic", deny with { ResourceName = "orders,payments" }),
            ("asterisk", deny with { ResourceName = "*", PatternType = "PREFIXED" }),
        ];
        foreach (var (cause, acl) in cases)
            AssertRejected(cause, await _console.ChangeAsync(HttpMethod.Post, "access/acls", acl, ConsoleJson.Default.AclRow));
    }

    [Fact]
    public async Task Changes_to_a_recreated_topic_are_rejected()
    {
        var query = "?topicId=" + (await _console.AskAsync("topics/orders", ConsoleJson.Default.TopicDetail)).TopicId;
        Assert.Equal(HttpStatusCode.OK, (await DeleteAsync("topics/orders" + query)).Status);
        await _console.ChangeAsync(HttpMethod.Post, "topics", new NewTopicForm("orders", 2, 1, null), ConsoleJson.Default.NewTopicForm);
        await ProduceAsync(0);
        AssertRejected("re-created", await DeleteAsync("topics/orders" + query));
        AssertRejected("re-created", await DeleteAsync("topics/orders/records" + query));
        AssertRejected("re-created", await _console.ChangeAsync(HttpMethod.Patch, "topics/orders" + query, new(3, null), ConsoleJson.Default.TopicChange));
        var copy = new RecordCopy(0, 0, null) { Timestamp = 1 };
        AssertRejected("different record", await _console.ChangeAsync(HttpMethod.Post, "topics/orders/copies", copy, ConsoleJson.Default.RecordCopy));
    }

    [Fact]
    public async Task A_configuration_change_is_rejected_if_the_user_saw_another_value()
    {
        var change = new TopicChange(null, new Dictionary<string, string?> { ["retention.ms"] = "2000" })
        {
            Expected = new Dictionary<string, string?> { ["retention.ms"] = "1000" },
        };
        AssertRejected("retention.ms was changed", await _console.ChangeAsync(HttpMethod.Patch, "topics/orders", change, ConsoleJson.Default.TopicChange));
    }

    [Fact]
    public async Task Assigned_partitions_without_a_committed_offset_are_listed()
    {
        await using var consumer = new Consumer<string, string>(
            new()
            {
                BootstrapServers = [_console.Broker.BootstrapServers],
                GroupId = "billing",
                EnableAutoCommit = false,
            }
        );
        consumer.Subscribe("orders");
        await consumer.ReadAllAsync(TestContext.Current.CancellationToken).FirstAsync(TestContext.Current.CancellationToken);
        // A preview refreshes the console's view.
        await ResetAsync(Shift);
        var group = await _console.AskAsync("groups/billing", ConsoleJson.Default.GroupDetail);
        Assert.Equal([(0, 3), (-1, null)], group.Partitions.Select(row => (row.Offset, row.Lag)));
        Assert.Equal(HttpStatusCode.Conflict, (await DeleteAsync("groups/billing/offsets/orders")).Status);
    }

    [Fact]
    public async Task Deleting_the_offsets_of_one_topic_keeps_the_others()
    {
        await _console.ChangeAsync(HttpMethod.Post, "topics", new NewTopicForm("refunds", 1, 1, null), ConsoleJson.Default.NewTopicForm);
        await ResetAsync(new(ResetTo.Earliest, 0, "refunds", null, IsPreview: false));
        Assert.Equal(["orders", "refunds"], (await _console.AskAsync("groups/billing", ConsoleJson.Default.GroupDetail)).Topics);
        Assert.Equal(HttpStatusCode.OK, (await DeleteAsync("groups/billing/offsets/orders")).Status);
        Assert.Equal(["refunds"], (await _console.AskAsync("groups/billing", ConsoleJson.Default.GroupDetail)).Topics);
        Assert.Equal(HttpStatusCode.NotFound, (await DeleteAsync("groups/billing/offsets/orders")).Status);
    }

    private static void AssertRejected(string cause, (HttpStatusCode Status, string Text) response)
    {
        Assert.Contains(cause, response.Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.BadRequest, response.Status);
    }

    private async Task CommitAsync(long offset)
    {
        await using var admin = new AdminClient(new AdminClientOptions { BootstrapServers = [_console.Broker.BootstrapServers] });
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(offset) };
        _ = (await admin.AlterGroupOffsetsAsync("billing", offsets, cancellationToken: TestContext.Current.CancellationToken)).Values.Single().Value;
    }

    private async Task<ResetRow> ResetAsync(GroupReset reset)
    {
        var (status, text) = await SendAsync(reset);
        Assert.True(status == HttpStatusCode.OK, text);
        return Assert.Single(JsonSerializer.Deserialize(text, ConsoleJson.Default.ResetRows)!);
    }

    private Task<(HttpStatusCode Status, string Text)> SendAsync(GroupReset reset) =>
        _console.ChangeAsync(HttpMethod.Post, "groups/billing/offsets", reset, ConsoleJson.Default.GroupReset);

    private Task<(HttpStatusCode Status, string Text)> ProduceAsync(int partition) =>
        _console.ChangeAsync(HttpMethod.Post, "topics/orders/records", new(partition, null, "tea", RecordForm.Text, null), ConsoleJson.Default.NewRecordForm);

    private async Task<(HttpStatusCode Status, string Text)> DeleteAsync(string path)
    {
        using var response = await _console.SendAsync($"/api/{path}", HttpMethod.Delete);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
