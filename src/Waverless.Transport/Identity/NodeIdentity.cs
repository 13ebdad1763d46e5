using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;

namespace Waverless.Transport.Identity;

/// <summary>
/// Identity of a node: a certificate from the cluster's authority, with its private key.
/// Thread-safe.
/// </summary>
internal sealed class NodeIdentity : INodeIdentitySource
{
    private readonly Lazy<SslStreamCertificateContext> _context;

    /// <summary>Creates an identity.</summary>
    /// <param name="certificate">Certificate that names the node, with its private key.</param>
    /// <param name="authority">
    /// Certificate of the cluster's authority, which signed the node's certificate.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The certificate names no node or has no private key.
    /// </exception>
    public NodeIdentity(X509Certificate2 certificate, X509Certificate2 authority)
    {
        ArgumentNullException.ThrowIfNull(certificate);
        ArgumentNullException.ThrowIfNull(authority);
        var name =
            CertificateNames.NodeOf(certificate)
            ?? throw new ArgumentException(
                "The certificate has no node name.",
                nameof(certificate)
            );
        if (!certificate.HasPrivateKey)
        {
            throw new ArgumentException("The certificate has no private key.", nameof(certificate));
        }

        (Certificate, Authority) = (certificate, authority);
        (Cluster, Node) = (name.Cluster, name.Node);
        _context = new(
            () =>
                SslStreamCertificateContext.Create(
                    certificate,
                    additionalCertificates: null,
                    offline: true
                ),
            LazyThreadSafetyMode.PublicationOnly
        );
    }

    /// <summary>Certificate of the node.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>
    /// Certificate of the cluster's authority. Only certificates that it signed are trusted.
    /// </summary>
    public X509Certificate2 Authority { get; }

    /// <summary>Name of the cluster in the certificate.</summary>
    public string Cluster { get; }

    /// <summary>Id of the node in the certificate.</summary>
    public NodeId Node { get; }

    /// <inheritdoc/>
    public NodeIdentity Current => this;

    /// <summary>Created on first use, which reads all root certificates of the system.</summary>
    internal SslStreamCertificateContext Context => _context.Value;

    /// <summary>Decides which nodes are trusted. Null if <see cref="Authority"/> does.</summary>
    internal IPeerRegistry? Registry { get; private init; }

    /// <summary>Returns this identity with a <see cref="Registry"/>.</summary>
    internal NodeIdentity WithRegistry(IPeerRegistry registry) =>
        new(Certificate, Authority) { Registry = registry };
}
