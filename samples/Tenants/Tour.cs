using System.Net;
using Microsoft.AspNetCore.Authentication.BearerToken;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Tenants;

/// <summary>Uses the application as two companies with the same ids. Throws if a result is wrong.</summary>
internal sealed class Tour(Uri address, ITenants tenants, IWorkflows workflows)
{
    private static readonly Invoice OfAcme = new("INV-1", "Initech", 100);
    private static readonly Invoice OfGlobex = new("INV-1", "Initech", 999);

    public async Task RunAsync()
    {
        using var guest = new HttpClient { BaseAddress = address };
        using var refused = await guest.GetAsync("billing/invoices?customer=Initech&tenant=acme");
        Expect(refused.StatusCode == HttpStatusCode.Unauthorized, "a guest is refused");

        using var acme = await SignInAsync("ann");
        using var globex = await SignInAsync("gil");
        await PostAsync(acme, "billing/invoices", OfAcme);
        await PostAsync(globex, "billing/invoices", OfGlobex);
        await ApproveAsync(globex, "globex");
        Expect(
            await ListAsync(globex) is [{ Amount: 999, IsPaid: true }],
            "globex has paid its INV-1"
        );
        Expect(
            await ListAsync(acme) is [{ Amount: 100, IsPaid: false }],
            "the INV-1 of acme still waits"
        );

        var restoring = EraseAndRestoreAsync(acme);
        var written = 0;
        do
        {
            await PostAsync(
                globex,
                "billing/invoices",
                OfGlobex with
                {
                    Number = $"NEW-{++written}",
                }
            );
        } while (!restoring.IsCompleted);

        await restoring;
        Expect(
            (await ListAsync(globex)).Count == 1 + written,
            $"globex wrote {written} invoices meanwhile"
        );
    }

    private static void Expect(bool holds, string step) =>
        Console.WriteLine(
            holds ? $"ok: {step}" : throw new InvalidOperationException($"FAILED: {step}")
        );

    private static async Task PostAsync(HttpClient user, string path, Invoice? body = null)
    {
        using var content = body is null ? null : JsonContent.Create(body);
        using var response = await user.PostAsync(path, content);
        response.EnsureSuccessStatusCode();
    }

    private static async Task<List<Invoice>> ListAsync(HttpClient user) =>
        (await user.GetFromJsonAsync<List<Invoice>>("billing/invoices?customer=Initech"))!;

    private async Task EraseAndRestoreAsync(HttpClient acme)
    {
        using var across = TenantScope.BeginAcross();
        using var file = new MemoryStream();
        await tenants.ExportAsync("acme", file);
        await tenants.EraseAsync("acme");
        Expect(await ListAsync(acme) is [], "acme is exported and erased");

        file.Position = 0;
        await tenants.ImportAsync("acme", file);
        Expect(await ListAsync(acme) is [{ Amount: 100, IsPaid: false }], "acme is restored");

        await ApproveAsync(acme, "acme");
        Expect(await ListAsync(acme) is [{ IsPaid: true }], "its restored workflow has paid INV-1");
    }

    private async Task ApproveAsync(HttpClient user, string tenant)
    {
        await PostAsync(user, "billing/invoices/INV-1/approve");

        // This code is outside a request, so it selects the tenant itself.
        using var scope = TenantScope.Begin(tenant);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await workflows.WaitAsync("billing/approval", "INV-1", timeout.Token);
    }

    private async Task<HttpClient> SignInAsync(string user)
    {
        var client = new HttpClient { BaseAddress = address };
        using var response = await client.PostAsJsonAsync(
            "sign-in",
            new Credentials(user, Accounts.Password)
        );
        var token = await response.Content.ReadFromJsonAsync<AccessTokenResponse>();
        client.DefaultRequestHeaders.Authorization = new("Bearer", token!.AccessToken);
        return client;
    }
}
