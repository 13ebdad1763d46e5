using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Waverless.Diagnostics;
using Waverless.Hosting.Cluster;
using Waverless.Transport.Joining;
using Waverless.Transport.Wires;

namespace Waverless.Hosting.Joining;

/// <summary>Joins a host to its cluster when the host starts for the first time.</summary>
internal static class HostJoin
{
    private static readonly TimeSpan JoinTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Joins the cluster and saves the certificate, the key and the list of nodes.
    /// </summary>
    /// <exception cref="ClusterSetupException">The host could not join the cluster.</exception>
    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "Runs once at startup, in code that cannot be asynchronous."
    )]
    public static void Join(
        JoinSettings settings,
        JoinedFolder folder,
        TlsPolicy tls,
        TimeProvider time
    )
    {
        var token =
            settings.Token
            ?? throw new ClusterSetupException(
                $"'{settings.Section.Path}:Token' is missing. Create a token on a node of the "
                    + "cluster with POST /_waverless/api/v1/cluster/tokens."
            );
        var (host, port) = settings.Address();

        // Check the settings first, because joining uses up the token.
        settings.ReadNode(token.Node);
        using var patience = new CancellationTokenSource(JoinTimeout, time);
        try
        {
            // Save the host's private key before using the token. If the host crashes while joining,
            // it can then join again with the same token.
            using var key = folder.OpenKey();
            var joined = Task.Run(() =>
                    JoinClient.JoinAsync(tls, host, port, token, key, time, patience.Token)
                )
                .GetAwaiter()
                .GetResult();
            Failpoints.Hit(Failpoint.JoinCertified);
            folder.Save(joined);
        }
        catch (JoinException e)
        {
            throw new ClusterSetupException(
                $"'{settings.Section.Path}': the host could not join the cluster ({e.Error}): "
                    + $"{e.Message}",
                e
            );
        }
        catch (OperationCanceledException e)
        {
            throw new ClusterSetupException(
                $"'{settings.Section.Path}': {host}:{port} did not respond within {JoinTimeout}.",
                e
            );
        }
        catch (Exception e)
            when (e
                    is IOException
                        or UnauthorizedAccessException
                        or CryptographicException
                        or ArgumentException
            )
        {
            throw new ClusterSetupException(
                $"'{settings.Section.Path}': the host's key and certificate cannot be saved: "
                    + $"{e.Message} Set 'Waverless:CertificateFolder' to a writable folder that "
                    + $"no other node uses. The token for node {token.Node} is still valid.",
                e
            );
        }
    }
}
