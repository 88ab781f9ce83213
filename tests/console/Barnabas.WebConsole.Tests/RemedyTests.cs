using System.Text.RegularExpressions;
using Barnabas.Operations.Diagnostics;
using Barnabas.WebConsole.Diagnostics;

namespace Barnabas.WebConsole.Tests;

public sealed class RemedyTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_remedy_cites_the_manual_or_a_request_that_has_a_button(bool isKorean) => Assert.All(Cause.All, cause =>
        {
            var names = Regex.Matches(cause.Problem + cause.Remedy, @"\{(\w+)\}").Select(match => match.Groups[1].Value).Distinct();
            var row = Remedies.ToRow(new(cause, names.ToDictionary(name => name, object (_) => "x")), isKorean);
            Assert.DoesNotMatch(@"docs/|/connectors/|kafka-acls", row.Remedy);
            Assert.Equal(cause.Remedy.Contains("docs/", StringComparison.Ordinal), row.Steps.Count > 0);
        });
}
