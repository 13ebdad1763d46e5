using System.Net.Security;
using RabbitMQ.Client;
using Waverless.Hosting;
using Waverless.RabbitMQ;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects functions to RabbitMQ 4.</summary>
public static class WaverlessRabbitMqExtensions
{
    /// <summary>Adds a broker, whose queues start functions and whose exchanges get their messages.</summary>
    /// <param name="builder">The node's builder.</param>
    /// <param name="address">An <c>amqp://</c> or <c>amqps://</c> address with the credentials.</param>
    /// <param name="configure">Declares the queues and exchanges.</param>
    /// <exception cref="ArgumentException">The address or a declaration is invalid.</exception>
    public static IWaverlessBuilder AddRabbitMq(
        this IWaverlessBuilder builder,
        string address,
        Action<RabbitMqBuilder> configure
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        if (
            !Uri.TryCreate(address, UriKind.Absolute, out var uri)
            || uri.Scheme is not ("amqp" or "amqps")
        )
        {
            // The address is not quoted, because it can contain a password.
            throw new ArgumentException(
                "The address of RabbitMQ is missing or invalid; expected amqp://USER:PASSWORD@HOST/VHOST.",
                nameof(address)
            );
        }

        var factory = new ConnectionFactory { Uri = uri };
        RequireHostName(factory);
        var original = factory.Uri;
        configure(new(builder, factory));
        if (factory.Uri != original)
        {
            RequireHostName(factory);
        }

        return builder;
    }

    // Setting an amqps address makes the client accept a certificate with any name.
    private static void RequireHostName(ConnectionFactory factory) =>
        factory.Ssl.AcceptablePolicyErrors &= ~SslPolicyErrors.RemoteCertificateNameMismatch;
}
