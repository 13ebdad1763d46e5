using System.Runtime.CompilerServices;
using NativeAot;
using Samples;

// NativeAot [--check] [--data FOLDER]: stores data in memory, or with RocksDB in the folder.
var check = args.Contains("--check");
var data = args.SkipWhile(argument => argument != "--data").Skip(1).FirstOrDefault();
var builder = WebApplication.CreateSlimBuilder();
builder.WebHost.UseUrls(check ? "http://127.0.0.1:0" : "http://127.0.0.1:5003");
builder.Logging.SetMinimumLevel(LogLevel.Warning);

// One function throws on purpose (1400), so its event fails (1104) and becomes a dead letter (1105).
var log = new LogCheck(1400, 1104, 1105);
log.Watch(builder.Logging);
if (check)
{
    // One of the functions fails on purpose.
    builder.Logging.AddFilter("Waverless", LogLevel.Critical);
}

builder.Services.AddSingleton<PriceList>();
builder.Services.AddSingleton<IReminders, Reminders>();
builder.Services.AddAuthentication("bearer").AddBearerToken("bearer");
builder.Services.AddAuthorization();
builder.Services.ConfigureHttpJsonOptions(options =>
    options.SerializerOptions.TypeInfoResolverChain.Insert(0, PayloadJson.Default)
);

// Also adds the functions of Shop.cs, which are declared by attributes.
builder.Services.AddWaverless(waverless =>
    waverless
        .Configure(options => options.DataFolder = data)
        .AddSearchIndex()
        .AddMigration<Customer>("shop")
        // WebAssembly apps work too: calls to the native Wasmtime library need no run-time code
        // generation.
        .AddApps(Path.Combine(AppContext.BaseDirectory, "apps/fn2"))
);

await using var app = builder.Build();
app.MapWaverless();

// An endpoint of the host that calls a function with a typed client.
app.MapPost(
    "/orders",
    IResult (OrderRequest request, ShopClient shop) => shop.OrderAsync(request).ToHttpResult()
);
await app.StartAsync();
Console.WriteLine($"dynamic code: {RuntimeFeature.IsDynamicCodeSupported}");
Console.WriteLine($"store: {(data is null ? "memory" : "rocksdb")}");
var passed = await CheckAsync(new Uri(app.Urls.First())) & await Checks.RunAsync(app.Services);
if (!check)
{
    Console.WriteLine($"Listening on {app.Urls.First()}; Ctrl+C stops.");
    await app.WaitForShutdownAsync();
}

await app.StopAsync();
return log.Verify() && passed ? 0 : 1;

static async Task<bool> CheckAsync(Uri address)
{
    using var http = new HttpClient { BaseAddress = address };
    var passed = Checks.Show(
        "a delegate with JSON in and out",
        await OrderAsync(http, "/shop/order"),
        """{"id":7,"item":"tea","amount":7.0}"""
    );
    passed &= Checks.Show(
        "an endpoint with a typed client",
        await OrderAsync(http, "/orders"),
        """{"id":7,"item":"tea","amount":7.0}"""
    );
    // With wait=cascade, the response is sent after everything that the call triggered has ended.
    await OrderAsync(http, "/shop/order?wait=cascade");
    passed &= Checks.Show(
        "a delegate triggered by the write of a key",
        await http.GetStringAsync("/shop/bill_of?id=7"),
        "7.0"
    );
    passed &= Checks.Show(
        "a query by an index",
        await http.GetStringAsync("/shop/count?item=tea"),
        "1"
    );
    passed &= Checks.Show(
        "a payload that is not valid",
        await PayAsync(http, new Payment(0, "4111")),
        "400 BadRequest"
    );
    using var profit = await http.GetAsync("/shop/profit");
    var problem = await profit.Content.ReadAsStringAsync();
    passed &= Checks.Show(
        "a function that needs a user",
        $"{(int)profit.StatusCode} {problem.Contains("sign_in_required")}",
        "401 True"
    );
    using var cancelled = await http.PostAsync("/shop/cancel?wait=cascade", null);
    using var guest = await http.PostAsync("/fn2/fn2", null);
    return passed
        & Checks.Show(
            "a WebAssembly guest",
            await guest.Content.ReadAsStringAsync(),
            "hello world"
        );
}

static async Task<string> OrderAsync(HttpClient http, string path)
{
    var request = new OrderRequest(7, "tea", 2);
    using var answer = await http.PostAsJsonAsync(path, request, PayloadJson.Default.OrderRequest);
    return await answer.Content.ReadAsStringAsync();
}

static async Task<string> PayAsync(HttpClient http, Payment payment)
{
    using var answer = await http.PostAsJsonAsync(
        "/shop/pay",
        payment,
        PayloadJson.Default.Payment
    );
    return $"{(int)answer.StatusCode} {answer.StatusCode}";
}
