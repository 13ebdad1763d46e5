using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Concurrency;
using Waverless.Hosting.Health;
using Waverless.Nodes;

namespace Waverless.Hosting.Cluster;

/// <summary>Renews the node's certificate, and logs certificates that expire soon.</summary>
internal sealed partial class CertificateRenewal(
    Node node,
    ClusterSetup setup,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>
    /// Interval of checks and retries. A timer for the due date would miss the time in which the machine
    /// was suspended.
    /// </summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(4);

    private string? _loggedExpiry;
    private bool _isFailing;

    /// <summary>Checks the certificates now, and then regularly until the node stops.</summary>
    public void Start() => node.Foundation.Tasks.Start(() => RunAsync(node.Stopping));

    private Task<bool> RunAsync(CancellationToken ct) =>
        new BackgroundLoop(time, CheckInterval, ct).RunAsync(async () =>
        {
            await CheckAsync(time.GetUtcNow(), ct);
            return Round.Later;
        });

    private async Task CheckAsync(DateTimeOffset now, CancellationToken ct)
    {
        var isDue = setup.CanRenew && CertificateDates.IsRenewalDue(setup.Identity, now);
        var failure = isDue ? await TryRenewAsync(now, ct) : null;
        if (failure is not null && !_isFailing)
        {
            LogNotRenewed(failure);
        }

        _isFailing = failure is not null;
        node.Health.Report(HostWork.Certificate, node.Id, failure);
        if (setup.Expiry is { } expiry && expiry != _loggedExpiry)
        {
            _loggedExpiry = expiry;
            LogExpiry(expiry);
        }
    }

    /// <summary>Returns why the renewal has failed. Null if it has succeeded.</summary>
    private async Task<string?> TryRenewAsync(DateTimeOffset now, CancellationToken ct)
    {
        try
        {
            var renewed = await new CertificateIssuer(node.Cluster!, setup).RequestAsync(now, ct);
            setup.ReplaceIdentity(renewed);
            var until = CertificateDates.EndOf(renewed.Certificate);
            LogRenewed(until);
            return null;
        }
        catch (Exception e)
            when (e
                    is ClusterSetupException
                        or IOException
                        or UnauthorizedAccessException
                        or CryptographicException
            )
        {
            var until = CertificateDates.EndOf(setup.Identity.Certificate);
            return $"{e.Message.TrimEnd('.')}. "
                + (setup.Expiry ?? $"The certificate expires at {until:u}.");
        }
    }

    [LoggerMessage(
        4090,
        LogLevel.Information,
        "The node's certificate was renewed until {Until:u}."
    )]
    private partial void LogRenewed(DateTimeOffset until);

    [LoggerMessage(4091, LogLevel.Warning, "The node's certificate was not renewed: {Reason}")]
    private partial void LogNotRenewed(string reason);

    [LoggerMessage(4092, LogLevel.Warning, "{Expiry}")]
    private partial void LogExpiry(string expiry);
}
