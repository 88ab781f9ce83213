using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Barnabas.EntityFrameworkCore.Tests;

/// <summary>Calls a function with the text of each command before it runs. The function can delay the command or fail it.</summary>
internal sealed class Commands(Func<string, Task> before) : DbCommandInterceptor
{
    public void AddTo(IServiceCollection services) => services.ConfigureDbContext<ShopContext>(options => options.AddInterceptors(this));

    public override async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<DbDataReader> result,
        CancellationToken cancellationToken = default
    )
    {
        await before(command.CommandText);
        return result;
    }

    public override async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command,
        CommandEventData eventData,
        InterceptionResult<int> result,
        CancellationToken cancellationToken = default
    )
    {
        await before(command.CommandText);
        return result;
    }
}
