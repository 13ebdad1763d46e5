using DotnetWords;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Functions;

var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddWaverlessFunctions(functions =>
    functions
        .Add("hello", call => $"hello {(call.Text.Length == 0 ? "world" : call.Text)}")
        .Add("relay", RelayAsync)
        .Add("word_count", Words.WordCountAsync)
        .Add("count_slice", Words.CountSliceAsync)
        .Add("add_up", Words.AddUpAsync)
        .Add("total", Words.TotalAsync)
        .Add("result", Words.ResultAsync)
);
await builder.Build().RunAsync();

// Calls the first function of the list, with the rest as its payload: "node_words/relay fn2/fn2".
static async Task<string> RelayAsync(FunctionCall call, CancellationToken ct)
{
    var list = call.Text.Split(' ', 2);
    return list[0].Length == 0
        ? ".NET"
        : $".NET, {(await call.InvokeAsync(list[0], list.ElementAtOrDefault(1) ?? "", ct: ct)).Text}";
}
