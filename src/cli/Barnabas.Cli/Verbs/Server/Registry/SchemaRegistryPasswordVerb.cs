using System.Security.Cryptography;
using System.Text;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Registry.Security;

namespace Barnabas.Cli.Verbs.Server.Registry;

/// <summary>schema-registry-password: hashes a password for the registry's users file.</summary>
internal sealed class SchemaRegistryPasswordVerb : Verb
{
    public override async Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments)
    {
        var parser = new ArgumentParser("Reads a password from the first line of standard input, and prints its hash for the schema registry's users file.");
        parser.Parse(arguments);
        using var input = new StreamReader(context.Input, Encoding.UTF8, leaveOpen: true);
        if (await input.ReadLineAsync(context.Stop).AsTask().WaitAsync(context.Stop) is not { Length: > 0 } password)
            throw new VerbException("The password is empty. Write it to standard input.");
        if (password.Contains('\uFFFD', StringComparison.Ordinal))
            throw new VerbException("The password is not valid UTF-8.");
        var salt = RandomNumberGenerator.GetBytes(StoredPassword.SaltBytes);
        await context.Out.WriteLineAsync(StoredPassword.Hash(Encoding.UTF8.GetBytes(password), salt, StoredPassword.DefaultIterations));
        return 0;
    }
}
