// Greets the caller and stores the latest name in a key. app.yaml defines the triggers.
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Functions;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddWaverlessFunctions(functions => functions.Add("hello", HelloAsync));
await builder.Build().RunAsync();

static async Task<string> HelloAsync(FunctionCall call, CancellationToken ct)
{
    var name = call.Text.Length > 0 ? call.Text : "world";
    await call.SetAsync("greeting_last", name, ct);
    return $"hello {name}";
}
