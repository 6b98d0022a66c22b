#pragma once

#include <boost/algorithm/hex.hpp>
#include <gtest/gtest.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/ssl.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace switchyard::host {

/// Seals records as a client does after its handshake, for OpenSSL never sends a message in two.
/// For TLS_AES_256_GCM_SHA384 (RFC 8446, 5.2 and 7.3).
class ClientRecords {
public:
  /// Notes the secret of the handshake that `context` makes next. One at a time.
  static void listen(SSL_CTX* context) {
    SSL_CTX_set_keylog_callback(context, [](const SSL*, const char* line) {
      const std::string_view text{line};
      if (!text.starts_with("CLIENT_TRAFFIC_SECRET_0 ")) return;
      first_secret() = boost::algorithm::unhex(std::string{text.substr(text.rfind(' ') + 1)});
      EXPECT_EQ(first_secret().size(), 48U) << "another cipher suite";
    });
  }

  /// `message` in a record of type `type` (RFC 8446, B.1).
  std::string seal(std::string_view message, char type) {
    std::string inner{message};
    inner.push_back(type);
    const auto size = static_cast<std::uint8_t>(inner.size() + kTagSize);
    std::string record{"\x17\x03\x03\0", 4};
    record.push_back(static_cast<char>(size));
    const auto key = derive("key", 32);
    auto nonce = derive("iv", 12);
    nonce[10] = static_cast<char>(nonce[10] ^ (sequence_ >> 8));
    nonce[11] = static_cast<char>(nonce[11] ^ sequence_++);

    auto* cipher = EVP_CIPHER_CTX_new();
    std::array<std::uint8_t, 64> sealed{};
    int count = 0;
    EVP_EncryptInit_ex(cipher, EVP_aes_256_gcm(), nullptr, bytes(key), bytes(nonce));
    EVP_EncryptUpdate(cipher, nullptr, &count, bytes(record), static_cast<int>(record.size()));
    EVP_EncryptUpdate(cipher, sealed.data(), &count, bytes(inner), static_cast<int>(inner.size()));
    EVP_EncryptFinal_ex(cipher, sealed.data() + count, &count);
    EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagSize, sealed.data() + inner.size());
    EVP_CIPHER_CTX_free(cipher);
    record.append(reinterpret_cast<const char*>(sealed.data()), size);
    return record;
  }

  /// As behind a KeyUpdate (RFC 8446, 7.2).
  void update_key() {
    secret_ = derive("traffic upd", secret_.size());
    sequence_ = 0;
  }

private:
  static constexpr int kTagSize = 16;

  static std::string& first_secret() {
    static std::string noted;
    return noted;
  }

  static const std::uint8_t* bytes(const std::string& text) {
    return reinterpret_cast<const std::uint8_t*>(text.data());
  }

  std::string derive(std::string label, std::size_t size) {
    std::string prefix{"tls13 "};
    int mode = EVP_KDF_HKDF_MODE_EXPAND_ONLY;
    char digest[] = "SHA384";
    const std::array parameters{
        OSSL_PARAM_construct_int(OSSL_KDF_PARAM_MODE, &mode),
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, secret_.data(), secret_.size()),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_PREFIX, prefix.data(), prefix.size()),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_LABEL, label.data(), label.size()),
        OSSL_PARAM_construct_end()};
    auto* kdf = EVP_KDF_fetch(nullptr, "TLS13-KDF", nullptr);
    auto* context = EVP_KDF_CTX_new(kdf);
    std::string derived(size, '\0');
    EXPECT_EQ(
        EVP_KDF_derive(
            context, reinterpret_cast<std::uint8_t*>(derived.data()), size, parameters.data()),
        1);
    EVP_KDF_CTX_free(context);
    EVP_KDF_free(kdf);
    return derived;
  }

  std::string secret_ = first_secret();
  int sequence_ = 0;
};

} // namespace switchyard::host
