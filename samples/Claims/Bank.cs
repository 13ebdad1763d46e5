namespace Claims;

/// <summary>
/// Simulates the API of a bank with files. Like a real bank, it takes no part in the host's commits, and
/// makes one transfer for each reference, however often the transfer is requested.
/// </summary>
internal sealed class Bank(string folder)
{
    public const decimal MaxAmount = 10_000;

    /// <summary>Whether the bank makes payments, but withholds its responses.</summary>
    public bool IsHanging
    {
        get => File.Exists(Path.Combine(folder, "hang"));
        set
        {
            var path = Path.Combine(Directory.CreateDirectory(folder).FullName, "hang");
            if (value)
            {
                File.WriteAllText(path, "");
            }
            else
            {
                File.Delete(path);
            }
        }
    }

    public Task CheckAccountAsync(Claim claim, CancellationToken ct) =>
        LogRequestAsync(claim.Id, "check", ct);

    /// <summary>Pays a claim. Returns null if the bank refuses.</summary>
    public async Task<Payment?> PayAsync(Guid reference, Claim claim, CancellationToken ct)
    {
        await LogRequestAsync(claim.Id, "pay", ct);
        if (claim.Amount > MaxAmount)
        {
            return null;
        }

        await File.WriteAllTextAsync(
            PathOf(claim.Id, $"{reference}.payment"),
            $"{claim.Amount}",
            ct
        );
        while (IsHanging)
        {
            await Task.Delay(50, ct);
        }

        return new Payment(reference, claim.Id, claim.Amount);
    }

    public async Task RefundAsync(Payment payment, CancellationToken ct)
    {
        await LogRequestAsync(payment.Claim, "refund", ct);
        var path = PathOf(payment.Claim, $"{payment.Reference}.refund");
        await File.WriteAllTextAsync(path, $"{payment.Amount}", ct);
    }

    /// <summary>Returns the requests for a claim, including repeated ones.</summary>
    public string[] RequestsOf(string claim) =>
        PathOf(claim, "requests.log") is var path && File.Exists(path)
            ? File.ReadAllLines(path)
            : [];

    /// <summary>Returns "payment" or "refund" for each transfer of a claim.</summary>
    public string[] TransfersOf(string claim) =>
        [
            .. Directory
                .GetFiles(FolderOf(claim))
                .Select(path => Path.GetExtension(path)[1..])
                .Where(kind => kind != "log")
                .Order(),
        ];

    private Task LogRequestAsync(string claim, string request, CancellationToken ct) =>
        File.AppendAllLinesAsync(PathOf(claim, "requests.log"), [request], ct);

    private string PathOf(string claim, string file) => Path.Combine(FolderOf(claim), file);

    private string FolderOf(string claim) =>
        Directory
            .CreateDirectory(Path.Combine(folder, $"claim-{Uri.EscapeDataString(claim)}"))
            .FullName;
}
