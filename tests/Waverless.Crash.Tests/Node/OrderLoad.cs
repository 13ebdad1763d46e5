using System.Globalization;
using System.Text.RegularExpressions;

namespace Waverless.Crash.Node;

/// <summary>Places orders. Each writes a key and enqueues a job, which acts outside the store.</summary>
internal sealed class OrderLoad : Load
{
    private const string Audit = "/orders/audit";

    /// <summary>Returns the orders whose jobs have acted, from the output of a node.</summary>
    public static HashSet<int> ShippedIn(string output) =>
        [
            .. from match in Regex.Matches(output, @"shipped order (\d+)\.")
            select int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture),
        ];

    /// <summary>Returns the orders that a node has in its store.</summary>
    public static async Task<HashSet<int>> ReadStoredAsync(HttpClient http) =>
        Calls.Ids((await http.GetStringAsync(Audit)).Split(';')[0]);

    public override async Task VerifyAsync(HttpClient http)
    {
        Assert.Null(Missing(await ReadStoredAsync(http)));
        await ExpectAsync(http, Audit, audit => Missing(Calls.Ids(audit.Split(';')[1])));
    }

    protected override Task<bool> CallAsync(HttpClient http, int id) =>
        Calls.PostAsync(http, "/orders/place", id.ToString(CultureInfo.InvariantCulture));
}
