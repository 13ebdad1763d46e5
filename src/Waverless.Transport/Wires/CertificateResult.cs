using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;
using Waverless.Transport.Identity;

namespace Waverless.Transport.Wires;

/// <summary>Result of checking the other node's certificate on a connection.</summary>
internal sealed class CertificateResult
{
    /// <summary>Id of the other node. Null if its certificate is not trusted.</summary>
    public NodeId? Peer { get; private set; }

    /// <summary>
    /// Reason why the certificate is not trusted. Null if it is trusted or was not checked.
    /// </summary>
    public string? RejectionReason { get; private set; }

    /// <summary>The other node's certificate. Null unless a registry has yet to check it.</summary>
    public X509Certificate2? Certificate { get; private set; }

    public bool Validate(
        X509Certificate? certificate,
        NodeIdentity identity,
        bool isServer,
        NodeId? expected,
        TimeProvider time
    )
    {
        var found = CertificateCheck.Validate(
            certificate,
            identity,
            isServer,
            time.GetUtcNow(),
            out var reason
        );
        if (found is { } name && expected is { } id && name.Node != id)
        {
            (found, reason) = (null, $"node {name.Node} answered, expected {id}");
        }

        // A copy, because TLS disposes the certificate.
        Certificate =
            found is not null && identity.Registry is not null
                ? X509CertificateLoader.LoadCertificate(certificate!.GetRawCertData())
                : null;
        Peer = found?.Node;
        RejectionReason = found is null ? reason : null;
        return found is not null;
    }
}
