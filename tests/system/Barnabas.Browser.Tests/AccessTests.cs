using Barnabas.Tests.Support;
using Microsoft.Playwright;

namespace Barnabas.Browser.Tests;

public sealed class AccessTests
{
    private const string Module =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"secret\" user_admin=\"secret\" user_alice=\"wonder\";";

    [Fact]
    public async Task A_signed_in_user_has_the_permissions_of_that_Kafka_user()
    {
        using var folder = new DataFolder([]);
        var tls = Path.Combine(folder.Path, "tls.properties");
        await File.WriteAllLinesAsync(tls, ["ssl.keystore.type=PEM", $"ssl.keystore.location={new TestCertificates(folder.Path).Server}.pem"]);
        await using var node = await StartedNode.StartAsync(
            "--console-listener",
            "https://localhost:0",
            "--console-tls-config",
            tls,
            "--console-cluster-name",
            "<b>production</b>",
            "--override",
            "listeners=SASL_PLAINTEXT://HOST:PORT,CONTROLLER://localhost:0",
            "--override",
            "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256",
            "--override",
            "sasl.mechanism.inter.broker.protocol=PLAIN",
            "--override",
            "security.inter.broker.protocol=SASL_PLAINTEXT",
            "--override",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config=" + Module,
            "--override",
            "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;",
            "--override",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "--override",
            "super.users=User:admin;User:ANONYMOUS"
        );
        await using var visit = await BrowserSession.StartAsync(node.Address);
        await visit.OpenAsync("/topics", "Sign in");
        Assert.StartsWith("https://", node.Address, StringComparison.Ordinal);
        await visit.WaitForTextAsync("<b>production</b>");
        await Assertions.Expect(visit.Page).ToHaveTitleAsync("Sign in · <b>production</b> · Barnabas");
        Assert.Empty(await visit.AuditAsync("sign-in-1400-en"));
        await SignInAsync(visit, "admin", "guessed");
        await visit.WaitForTextAsync("Incorrect user name or password.");
        await SignInAsync(visit, "admin", "secret");
        await visit.Button("New topic").ClickAsync();
        await visit.Field("Name").FillAsync("orders");
        await visit.Button("Create").ClickAsync();
        await visit.WaitForTextAsync("Topic created.");
        await Assertions.Expect(visit.Page.Locator(".facts dd")).ToHaveTextAsync(["0", "0 B", "7 d"]);

        // An open dialog closes when the session expires.
        await visit.Button("Produce record").ClickAsync();
        await visit.Field("Value").WaitForAsync();
        await visit.Page.Context.ClearCookiesAsync();
        await visit.Field("Value").WaitForAsync(new() { State = WaitForSelectorState.Detached });
        await SignInAsync(visit, "admin", "secret");
        await visit.Button("Produce record").WaitForAsync();

        await AddBobAsync(visit);

        // In a separate browser context, the new user can do only what the ACL allows.
        await using var other = await BrowserSession.StartAsync(node.Address);
        await other.OpenAsync("/topics", "Sign in");
        await SignInAsync(other, "bob", "builder");
        await other.Row("orders").WaitForAsync();
        await other.Button("New topic").ClickAsync();
        await other.Field("Name").FillAsync("other");
        await other.Button("Create").ClickAsync();
        await other.WaitForTextAsync("uthoriz");
        await other.Page.Keyboard.PressAsync("Escape");
        await other.Page.GetByRole(AriaRole.Button, new() { Name = "bob" }).ClickAsync();
        await other.Page.GetByRole(AriaRole.Heading, new() { Name = "Sign in" }).WaitForAsync();
    }

    [Fact]
    [LongScenario]
    public async Task A_read_only_console_hides_the_edit_controls()
    {
        await using var cluster = await Cluster.StartAsync(options: "--read-only");
        await cluster.RunAsync("kafka-topics", null, "--create", "--topic", "orders");
        await using var visit = await BrowserSession.StartAsync(cluster.Address);
        await visit.OpenAsync("/topics/orders");
        await visit.WaitForTextAsync("This console is read-only for this cluster.");
        foreach (var name in (string[])["Produce record", "Manage topic"])
            Assert.Equal(0, await visit.Button(name).CountAsync());
    }

    /// <summary>Creates a user with a password, an ACL and a quota.</summary>
    internal static async Task AddBobAsync(BrowserSession visit)
    {
        var page = visit.Page;
        await page.GetByRole(AriaRole.Link, new() { Name = "Security" }).ClickAsync();
        await visit.Field("User").FillAsync("bob");
        await visit.Field("Password").FillAsync("builder");
        await visit.Button("Set password").ClickAsync();
        await visit.Row("SCRAM-SHA-256, SCRAM-SHA-512").WaitForAsync();
        await page.GetByRole(AriaRole.Tab, new() { Name = "ACLs" }).ClickAsync();
        await visit.Field("Principal").FillAsync("bob");
        await visit.ChooseAsync("Operation", "DESCRIBE");
        await visit.Field("Resource name (end with * for a prefix)").FillAsync("ord*");
        await visit.Button("Add").ClickAsync();
        await visit.Row("TOPIC ord* (PREFIXED)").WaitForAsync();
        await page.GetByRole(AriaRole.Tab, new() { Name = "Quotas" }).ClickAsync();
        await visit.Field("Name (blank for the default quota)").FillAsync("bob");
        await visit.Field("Value (blank: unset)").FillAsync("10MB");
        await visit.Button("Set").ClickAsync();
        await visit.WaitForTextAsync("Use a number without a unit");
        await visit.Field("Value (blank: unset)").FillAsync("1000000");
        await visit.Button("Set").ClickAsync();
        await visit.Row("producer_byte_rate 1,000,000").WaitForAsync();
        await visit.Field("Value (blank: unset)").FillAsync("");
        await visit.Button("Set").ClickAsync();
        await visit.WaitForTextAsync("user bob producer_byte_rate: the quota will be removed.");
        await visit.Button("Cancel").ClickAsync();
    }

    private static async Task SignInAsync(BrowserSession visit, string user, string password)
    {
        await visit.Field("User").FillAsync(user);
        await visit.Field("Password").FillAsync(password);
        await visit.Button("Sign in").ClickAsync();
    }
}
