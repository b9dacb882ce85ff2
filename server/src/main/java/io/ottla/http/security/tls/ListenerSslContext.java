package io.ottla.http.security.tls;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * An {@link SSLContext} that applies fixed parameters to every accepted socket. Helidon does not
 * apply its TLS settings to a listener's blocking sockets, which would leave older protocol
 * versions enabled. Immutable.
 */
final class ListenerSslContext extends SSLContext {
  ListenerSslContext(
      SSLContext delegate, SSLParameters parameters, HandshakeMonitor handshakeMonitor) {
    super(
        new Spi(delegate, parameters, handshakeMonitor),
        delegate.getProvider(),
        delegate.getProtocol());
  }

  private static final class Spi extends SSLContextSpi {
    private final SSLContext delegate;
    private final SSLParameters parameters;
    private final HandshakeMonitor handshakeMonitor;

    Spi(SSLContext delegate, SSLParameters parameters, HandshakeMonitor handshakeMonitor) {
      this.delegate = delegate;
      this.parameters = parameters;
      this.handshakeMonitor = handshakeMonitor;
    }

    @Override
    protected void engineInit(
        KeyManager @Nullable [] keys,
        TrustManager @Nullable [] trust,
        @Nullable SecureRandom random)
        throws KeyManagementException {
      throw new KeyManagementException("context is already initialized");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return new TlsSocketFactory(delegate.getSocketFactory(), parameters, handshakeMonitor);
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return delegate.getServerSocketFactory();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      SSLEngine engine = delegate.createSSLEngine();
      engine.setSSLParameters(parameters);
      return engine;
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      SSLEngine engine = delegate.createSSLEngine(host, port);
      engine.setSSLParameters(parameters);
      return engine;
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return delegate.getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return delegate.getClientSessionContext();
    }

    @Override
    protected SSLParameters engineGetDefaultSSLParameters() {
      return parameters;
    }

    @Override
    protected SSLParameters engineGetSupportedSSLParameters() {
      return parameters;
    }
  }

  /** Layers TLS over accepted sockets. Outbound connections are not supported. */
  private static final class TlsSocketFactory extends SSLSocketFactory {
    private final SSLSocketFactory delegate;
    private final SSLParameters parameters;
    private final HandshakeMonitor handshakeMonitor;

    TlsSocketFactory(
        SSLSocketFactory delegate, SSLParameters parameters, HandshakeMonitor handshakeMonitor) {
      this.delegate = delegate;
      this.parameters = parameters;
      this.handshakeMonitor = handshakeMonitor;
    }

    private Socket configure(Socket socket) {
      ((SSLSocket) socket).setSSLParameters(parameters);
      return socket;
    }

    @Override
    public Socket createSocket(Socket accepted, String host, int port, boolean autoClose)
        throws IOException {
      handshakeMonitor.onHandshakeStart(accepted);
      return configure(delegate.createSocket(accepted, host, port, autoClose));
    }

    /**
     * Called by Helidon on the connection's thread, before any input has been consumed. The
     * handshake then runs on the same thread.
     */
    @Override
    public Socket createSocket(Socket accepted, @Nullable InputStream consumed, boolean autoClose)
        throws IOException {
      handshakeMonitor.onHandshakeStart(accepted);
      return configure(
          delegate.createSocket(accepted, PlainHttp.rejectIfPlaintext(accepted), autoClose));
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return delegate.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return delegate.getSupportedCipherSuites();
    }

    private static UnsupportedOperationException outboundUnsupported() {
      return new UnsupportedOperationException("outbound connections are not supported");
    }

    @Override
    public Socket createSocket(String host, int port) {
      throw outboundUnsupported();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localAddress, int localPort) {
      throw outboundUnsupported();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw outboundUnsupported();
    }

    @Override
    public Socket createSocket(
        InetAddress host, int port, InetAddress localAddress, int localPort) {
      throw outboundUnsupported();
    }
  }
}
