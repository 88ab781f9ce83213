using Barnabas.WebConsole.Pages;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.Components.WebAssembly.Hosting;
using Microsoft.JSInterop;
using MudBlazor;
using MudBlazor.Services;

var builder = WebAssemblyHostBuilder.CreateDefault(args);
builder.RootComponents.Add<App>("#app");
builder.RootComponents.Add<HeadOutlet>("head::after");
builder.Services.AddScoped(_ => new Api(
    new HttpClient { BaseAddress = new Uri(builder.HostEnvironment.BaseAddress + "api/"), Timeout = Timeout.InfiniteTimeSpan }
));
builder.Services.AddScoped<SessionState>();
builder.Services.AddScoped<Downloader>();
builder.Services.AddSingleton(TimeProvider.System);
builder.Services.AddMudServices(services =>
{
    services.SnackbarConfiguration.PositionClass = Defaults.Classes.Position.BottomCenter;
    // Disable fading, because half-faded messages are unreadable.
    (services.SnackbarConfiguration.ShowTransitionDuration, services.SnackbarConfiguration.HideTransitionDuration) = (0, 0);
});
var host = builder.Build();
Localizer.IsKorean = ((IJSInProcessRuntime)host.Services.GetRequiredService<IJSRuntime>())
    .Invoke<string>("barnabas.language")
    .StartsWith("ko", StringComparison.Ordinal);
await host.RunAsync();
