using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Waverless.Transport.Identity;

/// <summary>Checks whether a certificate belongs to a node of this cluster.</summary>
internal static class CertificateCheck
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuthOid = "1.3.6.1.5.5.7.3.2";

    /// <summary>
    /// Returns the node that a certificate names. Null if the certificate is not trusted;
    /// <paramref name="reason"/> then contains the reason.
    /// </summary>
    public static NodeUri? Validate(
        X509Certificate? certificate,
        NodeIdentity identity,
        bool isServer,
        DateTimeOffset now,
        out string reason
    )
    {
        if (certificate is null)
        {
            reason = "the node sent no certificate";
            return null;
        }

        if (certificate is not X509Certificate2 full)
        {
            reason = "the node's certificate cannot be read";
            return null;
        }

        if (CertificateNames.NodeOf(full) is not { } name)
        {
            reason = $"the certificate '{full.Subject}' does not belong to a node";
            return null;
        }

        if (name.Cluster != identity.Cluster)
        {
            reason = $"the node belongs to cluster '{name.Cluster}', expected '{identity.Cluster}'";
            return null;
        }

        // A registry is asked later, in the handshake of each channel, because TLS cannot wait for it.
        reason = identity.Registry is null ? ValidateChain(full, identity, isServer, now) : "";
        return reason.Length == 0 ? name : null;
    }

    /// <summary>Returns why the authority does not vouch for a certificate. Empty if it does.</summary>
    public static string ValidateChain(
        X509Certificate2 certificate,
        NodeIdentity identity,
        bool isServer,
        DateTimeOffset now
    )
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(identity.Authority);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationTime = now.LocalDateTime;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(isServer ? ServerAuthOid : ClientAuthOid));
        if (chain.Build(certificate))
        {
            return string.Empty;
        }

        var reasons = string.Join(", ", chain.ChainStatus.Select(status => status.Status));
        return $"the node's certificate is not valid: {reasons}; its validity period is "
            + $"from {certificate.NotBefore:u} to {certificate.NotAfter:u}";
    }
}
