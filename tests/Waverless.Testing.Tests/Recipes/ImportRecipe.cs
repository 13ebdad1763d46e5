using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Splitting;

namespace Waverless.Testing.Recipes;

/// <summary>Runs the code of docs/recipes/import.md.</summary>
public sealed class ImportRecipe
{
    [FullRunFact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task A_file_of_several_parts_is_imported_despite_a_crash()
    {
        await using var site = await RecipeSite.StartAsync(waverless =>
            waverless.AddCatalogFunctions()
        );
        var name = new string('x', 4_000);
        var rows = string.Concat(Enumerable.Range(0, 300).Select(sku => $"s{sku},{name},1.50\r\n"));
        using var file = new StringContent($"\uFEFFsku,name,price\r\nfirst\r\n{rows}tea,Tea,free");
        site.Host.Faults.CrashBeforeCommit("catalog/import");

        using var response = await site.Http.PostAsync("/catalog/import?run=may", file);
        await site.Host.AdvanceAsync(TimeSpan.FromMinutes(1));

        var runs = site.Host.Services.GetRequiredService<ISplitRuns>();
        var run = await runs.GetAsync("catalog/import", "may");
        var store = site.Host.Store("catalog");
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        Assert.Equal((SplitRunState.Succeeded, 2), (run!.State, run.Stages[0].Done));
        Assert.Single(site.Host.FailedInvocations.Of("catalog/import"));
        Assert.Equal(300, await store.Query<Product>().CountAsync());
        Assert.Equal(new("s299", name, 1.5m), await store.GetAsync(Product.KeyOf("s299")));
        Assert.Equal("first\ntea,Tea,free\n", await store.GetTextAsync("rejected_may_0"));
    }
}

[Entity("product_{Sku}")]
public sealed partial record Product(string Sku, string Name, decimal Price);

[Functions("catalog")]
public static class CatalogFunctions
{
    [HttpTrigger(HttpVerb.Post), Authorize(Roles = "staff"), Split]
    [Writes<Product>, Function(Commit = CommitMode.Immediate)]
    public static async Task<string> ImportAsync(string part, IKvStore store)
    {
        List<Product> products = [];
        List<string> rejected = [];
        using var lines = new StringReader(part);
        while (lines.ReadLine() is { } line)
        {
            if (
                line.Split(',') is [var sku and not "", var name, var text]
                && decimal.TryParse(text, CultureInfo.InvariantCulture, out var price)
            )
            {
                products.Add(new(sku, name, price));
            }
            else if (line != "sku,name,price")
            {
                rejected.Add($"{line}\n");
            }
        }

        await store.SaveManyAsync(products);
        return string.Concat(rejected);
    }

    [Gather("import", Shares = 1, Output = "rejected_{run}_{share}")]
    public static string Report(string rejected) => rejected;
}
