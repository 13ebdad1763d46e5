using Orders;
using Samples;
using Waverless.AspNetCore;
using Waverless.Kv;

// Orders [--check] [--data FOLDER]. --check runs all steps in a temporary folder and exits.
var check = args.Contains("--check");
var folder = check
    ? Directory.CreateTempSubdirectory("waverless-orders-").FullName
    : args.SkipWhile(argument => argument != "--data").Skip(1).FirstOrDefault("orders-data");
var builder = WebApplication.CreateBuilder();
builder.WebHost.UseUrls(check ? "http://127.0.0.1:0" : "http://127.0.0.1:5004");
builder.Logging.SetMinimumLevel(check ? LogLevel.Critical : LogLevel.Warning);

// The check breaks the mail template, so a function throws (1400), its event fails (1104) and
// becomes a dead letter (1105).
var log = new LogCheck(1400, 1104, 1105);
log.Watch(builder.Logging);
builder.Services.AddSingleton<PriceList>();
builder.Services.AddSingleton(new MailFolder(Path.Combine(folder, "mails")));
builder.Services.AddWaverless(waverless =>
    waverless.Configure(options =>
    {
        options.DataFolder = Path.Combine(folder, "data");
        options.AttemptsMax = 3;
    })
);

await using var app = builder.Build();

// Lets you manage the sample from this machine without an API key. The default is read-only.
app.MapWaverless(options => options.LoopbackRole = ManagementRole.Deploy);
await app.StartAsync();

// Host code can read and write the keys of the functions.
var store = app.Services.GetRequiredKeyedService<IKvStore>("orders");
if (await store.GetTextAsync("stock_tea") is null)
{
    await store.SetTextAsync("stock_tea", "100");
    await store.SetTextAsync("mail_template", "Order {0}: {1} euro, paid.");
}

if (check)
{
    using var tour = new Tour(app.Services, new Uri(app.Urls.First()));
    var passed = await tour.RunAsync();
    await app.StopAsync();
    Directory.Delete(folder, recursive: true);
    return log.Verify() && passed ? 0 : 1;
}

const string Order = """{"id":"1","item":"tea","count":2,"mail":"ann@example.org"}""";
var address = app.Urls.First();
Console.WriteLine($"Listening on {address}; Ctrl+C stops. Try:");
Console.WriteLine($"  curl {address}/orders/place -H 'Idempotency-Key: 1' --json '{Order}'");
Console.WriteLine($"  curl {address}/orders/last_report");
await app.WaitForShutdownAsync();
return 0;
