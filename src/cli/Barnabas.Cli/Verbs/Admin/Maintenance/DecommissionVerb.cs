using System.Globalization;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Operations.Executing;
using Barnabas.Operations.Planning;

namespace Barnabas.Cli.Verbs.Admin.Maintenance;

/// <summary>barnabas cluster decommission: removes a running or lost node.</summary>
internal sealed class DecommissionVerb : ChangeVerb
{
    private readonly Argument _id;
    private readonly Argument _keepVoter;
    private readonly Argument _lowerFactor;

    public DecommissionVerb()
        : base("cluster decommission", "Removes a running or lost node: moves its replicas, unregisters its broker and removes its voter.")
    {
        _id = Parser.Positional("ID", "The node to remove.", usage: "ID");
        _keepVoter = Parser.Flag("--keep-voter", "Remove only the broker. The node stays in the controller quorum.");
        _lowerFactor = Parser.Flag("--lower-replication-factor", "Drop a replica if no other broker can take it. The last copy is never dropped.");
    }

    protected override async Task ChangeAsync(ChangeSession session, ArgumentSet call, PlanOptions options)
    {
        if (call.ValuesOf(_id) is not [var text] || !int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id))
            throw Parser.Error("argument ID: expected one node ID");

        await Decommission.RunAsync(session, id, call.Has(_keepVoter), options with { MayLowerFactor = call.Has(_lowerFactor) });
    }
}
